// The calls of the projects API that need a running host: they read its view, or edit the shared table.

import type { ProjectsApi } from '../api/server/projects-api.ts'
import type { Table } from '../cluster/store/table.ts'
import { toServiceKey } from '../lib/replica-key.ts'
import { setAlertSettings } from '../policies/alerts/alert-settings.ts'
import { networksToLayOut } from '../scheduler/addresses/plan-edits.ts'
import {
  applyProject,
  deleteServices,
  refreshServiceFiles,
  SchedulerError,
  scaleServices,
} from '../scheduler/desired-state.ts'
import { isRemovedHost, REMOVED_HOST_MESSAGE } from '../scheduler/host-removal.ts'
import { updateHostSpec } from '../scheduler/host-spec.ts'
import { recordDeployedImages } from '../scheduler/images/deployed-images.ts'
import { concernsIngress, dropUnusedRoutes } from '../scheduler/ingress/drop-routes.ts'
import { placeOneOff } from '../scheduler/place-one-off.ts'
import { setProjectHandlers } from '../scheduler/project-handlers.ts'
import { rebalance } from '../scheduler/rebalance.ts'
import { getRecord, updateRecord } from '../scheduler/records/define-record.ts'
import { orderFailureCodec, reportedCodec } from '../scheduler/records/kinds.ts'
import { readDeploys, trimDeploys } from '../scheduler/releases/deploys.ts'
import { revertServices, rollbackService } from '../scheduler/releases/roll-back.ts'
import { simulate } from '../scheduler/simulate.ts'
import { hostName } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import {
  acceptRestoredVolumes,
  findRestoredVolumes,
  forgetVolumes,
} from '../scheduler/volumes/volume-edits.ts'
import {
  checkProjectName,
  checkUserProject,
  parseAlertSettings,
  parseProjectHandlers,
  parseProjectSpec,
  parseReplicaCounts,
  parseServiceSpec,
} from '../spec/service/schema.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'
import type { DiagnosedPlacement } from '../views/diagnosis/problem.ts'
import { toDeployView, toReleaseViews } from '../views/release-view.ts'
import type { ServiceView } from '../views/service-view.ts'
import type { Quarantine } from './identity/quarantine.ts'
import { createPolicyActions } from './policy-actions.ts'
import { createReplicaActions } from './replica-actions.ts'
import type { RunningHost } from './running-host.ts'

type ProjectActionsOptions = {
  /**
   * With `mustBeSynced`, also waits until this host has the records of the other hosts. Call it again
   * after a wait, because the host may have reopened with another table.
   */
  awaitHost(mustBeSynced?: boolean): Promise<{ host: RunningHost; view: ClusterView }>
  describe(view: ClusterView): DiagnosedPlacement
  serviceViews(): readonly ServiceView[]
  /** Present while this machine has a copy of another host's identity. */
  activeQuarantine(): Quarantine | undefined
}

export const createProjectActions = ({
  awaitHost,
  describe,
  serviceViews,
  activeQuarantine,
}: ProjectActionsOptions): Omit<
  ProjectsApi,
  'list' | 'changes' | 'health' | 'timeline' | 'problems'
> => {
  const awaitEditableHost = async (): ReturnType<typeof awaitHost> => {
    const { host, view } = await awaitHost(true)
    if (isRemovedHost(view.state, view.self))
      throw new SchedulerError('conflict', REMOVED_HOST_MESSAGE)
    return { host, view }
  }

  const updateState = async <Result>(
    write: (table: Table, view: ClusterView) => Result,
  ): Promise<Result> => {
    const { host, view } = await awaitEditableHost()
    const result = write(host.table, view)
    host.step()
    // A command that has made the host leave stops its node next.
    await Promise.all([host.table.save(), host.anchorsSettled()])
    return result
  }

  /** A new subnet must not collide with a route that this host has gained. */
  const learnRoutes = async (specs: readonly ServiceSpec[]): Promise<void> => {
    const { host, view } = await awaitHost(true)
    const networks = networksToLayOut(specs, view.state)
    if (networks.length === 0) return
    await host.refreshRoutes(networks)
    const current = await awaitHost()
    current.host.step()
  }

  /** This is an edit of its own, so that the jobs of the `up` are bound with the volumes back. */
  const acceptVolumes = async (project: string): Promise<void> => {
    const { view } = await awaitHost(true)
    if (findRestoredVolumes(view, project).length === 0) return
    await updateState((table, current) => acceptRestoredVolumes(table, current, project))
  }

  /** It follows the edit of the `up`, and so sees its routes. */
  const repeatFailedOrders = async (project: string, services: string[]): Promise<void> => {
    const { host } = await awaitHost(true)
    if (!host.table.records().some(({ key }) => key.startsWith(orderFailureCodec.prefix))) return
    const { requestOrders } = await import('../policies/certificates/request-orders.ts')
    await updateState((table, { state }) => requestOrders(table, state, { project, services }))
  }

  return {
    up: async (project, services, { handlers, alerts, ingress, removed, ...update }) => {
      const [name, spec] = [checkProjectName(project), parseProjectSpec(services)]
      const parsedHandlers = handlers === undefined ? undefined : parseProjectHandlers(handlers)
      const alertSettings = alerts === undefined ? undefined : parseAlertSettings(alerts)
      await learnRoutes(Object.values(spec.services))
      await acceptVolumes(name)
      const { recordDeploy } = await import('../scheduler/releases/record-deploy.ts')
      const routeEdits = concernsIngress((await awaitHost(true)).host.table, ingress)
        ? await import('../scheduler/ingress/route-edits.ts')
        : undefined
      const released = await updateState((table, view) =>
        recordDeploy(table, view, { ...update, project: name, removed }, (deploy) => {
          dropUnusedRoutes(table, name)
          const storeRoutes = routeEdits?.prepareRoutes(table, view.state, {
            ...spec,
            project: name,
            ingress,
          })
          const releases = applyProject(table, view, name, spec, { ...update, deploy })
          storeRoutes?.()
          recordDeployedImages(table, view, name, spec)
          if (parsedHandlers) setProjectHandlers(table, name, parsedHandlers)
          if (alertSettings) setAlertSettings(table, name, alertSettings)
          return releases
        }),
      )
      if (routeEdits) await repeatFailedOrders(name, Object.keys(spec.services))
      return released
    },
    preview: async (project, { services, replicas = {}, ingress, ...request }) => {
      const [name, spec] = [checkProjectName(project), parseProjectSpec(services)]
      const counts = parseReplicaCounts(replicas)
      const { previewUp } = await import('./preview-up.ts')
      const { host, view } = await awaitEditableHost()
      const current = { table: host.table, view, services: serviceViews() }
      const preview = previewUp(current, name, spec, { ...request, replicas: counts })
      if (!concernsIngress(host.table, ingress)) return preview
      const { withIngress } = await import('./preview-ingress.ts')
      const change = { ...spec, project: name, ingress, without: request.without }
      return withIngress(preview, host.table, view.state, change)
    },
    place: async (project, { service, spec, uses_local_path: usesLocalPath = false }) => {
      const serviceKey = toServiceKey(checkProjectName(project), service)
      const request = { serviceKey, spec: parseServiceSpec(service, spec), usesLocalPath }
      const { view } = await awaitHost(true)
      const id = placeOneOff(view, request)
      return { id, name: hostName(view.state, id), is_local: id === view.self }
    },
    reserve: async (project, { service, spec, name, use_aliases: usesAliases = false }) => {
      const request = { project: checkProjectName(project), service, name, usesAliases }
      const parsed = parseServiceSpec(service, spec)
      await learnRoutes([parsed])
      const { host, view } = await awaitHost(true)
      return host.reserveOneOff(view, { ...request, spec: parsed })
    },
    scale: (project, replicas) =>
      updateState((table, view) =>
        scaleServices(table, view, checkUserProject(project), parseReplicaCounts(replicas)),
      ),
    down: (project, only) =>
      updateState((table, view) => {
        deleteServices(table, view, checkUserProject(project), only)
        dropUnusedRoutes(table, project)
        if (only) return
        setProjectHandlers(table, project, [])
        setAlertSettings(table, project)
        trimDeploys(table, project, 0)
      }),
    refreshFiles: (project, { service, files }) =>
      updateState((table, view) =>
        refreshServiceFiles(table, view, toServiceKey(checkUserProject(project), service), files),
      ),
    rollback: (project, { service, ...request }) =>
      updateState((table, view) =>
        rollbackService(table, view, toServiceKey(checkUserProject(project), service), request),
      ),
    revert: (project, request) =>
      updateState((table, view) => revertServices(table, view, checkUserProject(project), request)),
    deploys: async (project) =>
      readDeploys((await awaitHost(true)).host.table, project).map(toDeployView),
    releases: async (filter) =>
      toReleaseViews((await awaitHost(true)).view.state, serviceViews(), filter),
    ...createReplicaActions({ awaitHost }),
    hosts: async (hypothesis) => {
      try {
        return describe(simulate((await awaitHost()).view, hypothesis))
      } catch (error) {
        const quarantine = activeQuarantine()
        if (quarantine) return quarantine.placement()
        throw error
      }
    },
    updateHost: (name, changes) =>
      activeQuarantine()?.decide(name, changes) ??
      updateState((table, view) => updateHostSpec(table, view, name, changes)),
    settings: async () => {
      const { toSettingsView } = await import('./settings-view.ts')
      const { host, view } = await awaitHost()
      return toSettingsView(host.table, view)
    },
    updateSettings: async (changes) => {
      const { planSettings } = await import('../scheduler/ingress/plan-settings.ts')
      const { host, view } = await awaitEditableHost()
      await updateState(await planSettings(host.table, changes, view.state))
    },
    forgetVolumes: (volumes) =>
      updateState((table, view) =>
        forgetVolumes(table, view, ({ host, name }) =>
          volumes.some((each) => each.host === host && each.name === name),
        ),
      ),
    ...createPolicyActions({ awaitHost, updateState }),
    ...createRiskActions({ awaitHost, updateState }),
    rebalance: () => updateState(rebalance),
    images: async () => (await awaitHost(true)).host.images,
    previousLogs: async () => (await awaitHost(false)).host.previousLogs(),
    engine: async (id, mayForward) => {
      const { host, view } = await awaitHost()
      if (!mayForward && id !== view.self)
        throw new SchedulerError('not-found', 'the request is for another host')
      return host.openEngine(view, id)
    },
  }
}

// The calls of the projects API about what one host's death would stop.

const TOPIC = 'risks'

const createRiskActions = ({
  awaitHost,
  updateState,
}: Parameters<typeof createPolicyActions>[0]): Pick<
  ProjectsApi,
  'risks' | 'markRisksReported'
> => ({
  risks: async () => {
    const { host, view } = await awaitHost(true)
    const hosts = [...view.liveness.values()].filter((each) => each !== 'left').length
    const reported = getRecord(host.table, reportedCodec, TOPIC)?.digest ?? ''
    if (hosts < 2) return { hosts, risks: [], reported }
    const { findRisks } = await import('../policies/risks/find-risks.ts')
    const { findImpacts } = await import('../policies/risks/find-impacts.ts')
    const risks = findRisks(view, host.table.now())
    return { hosts, risks, impacts: findImpacts(view, risks), reported }
  },
  markRisksReported: (digest) =>
    updateState((table) => updateRecord(table, reportedCodec, TOPIC, { digest })),
})
