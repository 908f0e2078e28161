// The calls of the projects API that go to a policy.

import type { PoliciesApi } from '../api/server/policies-api.ts'
import type { Table } from '../cluster/store/table.ts'
import type { Custodian } from '../policies/custody/custodian.ts'
import { SchedulerError } from '../scheduler/desired-state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { toJobHistories } from '../views/policy-views.ts'
import type { RunningHost } from './running-host.ts'

type PolicyActionsOptions = {
  awaitHost(mustBeSynced?: boolean): Promise<{ host: RunningHost; view: ClusterView }>
  updateState<Result>(write: (table: Table, view: ClusterView) => Result): Promise<Result>
}

export const createPolicyActions = ({
  awaitHost,
  updateState,
}: PolicyActionsOptions): PoliciesApi => {
  const policies = async () => (await awaitHost()).host.policies
  const syncedView = async () => (await awaitHost(true)).view
  const custodian = async () => (await policies()).custody()
  const editCustody = async <Result>(edit: (loaded: Custodian, view: ClusterView) => Result) => {
    const { host } = await awaitHost(true)
    const loaded = await host.policies.custody()
    return updateState((table, view) => {
      if (table === host.table) return edit(loaded, view)
      throw new SchedulerError('conflict', 'this host has restarted meanwhile; try again')
    })
  }
  return {
    jobs: async () => toJobHistories((await awaitHost()).view),
    runJob: async (serviceKey) => {
      const { requestRun } = await (await policies()).schedules()
      return updateState((table, view) => requestRun(table, view, serviceKey))
    },
    alerts: async () => (await (await policies()).alerts()).list((await awaitHost()).view),
    testAlerts: async () => (await (await policies()).alerts()).test(await syncedView()),
    load: async () => (await (await policies()).autoscaling()).readLocal(),
    ingressKeys: async () => (await policies()).describeKeys(await syncedView()),
    custody: {
      move: ({ service, host, allow_outage }) =>
        editCustody(({ move }, view) => move(view, service, host, allow_outage)),
      cancel: ({ id }) => editCustody(({ cancel }) => cancel(id)),
      copy: async ({ id, force }) => (await custodian()).copy(await syncedView(), id, force),
      promote: async ({ dry_run, ...request }) =>
        (await custodian()).promote(await syncedView(), request, dry_run),
      snapshot: async ({ volume }, signal) =>
        (await custodian()).snapshot(await syncedView(), volume, signal),
      import: async ({ volume, id, dry_run }) => {
        await (await custodian()).importSet(
          await syncedView(),
          { id, volumes: [{ name: volume }] },
          dry_run,
        )
        return id
      },
      listSets: async () => (await custodian()).listSets(await syncedView()),
      snapshotSet: async (request, signal) =>
        (await custodian()).snapshotSet(await syncedView(), request, signal),
      importSet: async ({ dry_run, ...request }) =>
        (await custodian()).importSet(await syncedView(), { ...request, mayWait: true }, dry_run),
      convert: async (request, signal) =>
        (await custodian()).convert(await syncedView(), request, signal),
      cancelConversion: ({ volume }) =>
        editCustody(({ cancelConversion }, view) => cancelConversion(view, volume)),
      lease: async ({ id }, signal) => (await custodian()).lease(id, signal),
      accept: ({ volume }) => editCustody(({ accept }, view) => accept(view, volume)),
    },
  }
}
