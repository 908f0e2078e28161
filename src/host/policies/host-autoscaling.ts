// The deciding host asks the others for the load of their replicas. They measure only when asked.
import * as v from 'valibot'
import { describeError } from '../../lib/errors.ts'
import { createKeyedJobs } from '../../lib/keyed-jobs.ts'
import { replicaKey } from '../../lib/replica-key.ts'
import { deadlineSignal, pause } from '../../lib/time.ts'
import {
  createAutoscaler,
  isAutoscaleDecider,
  type LoadReadings,
  LoadReadingsSchema,
  listMeasuredHosts,
} from '../../policies/autoscale/autoscaler.ts'
import { SAMPLE_INTERVAL_MS } from '../../policies/autoscale/plan-scaling.ts'
import { createOpenConnectionCounter } from '../../runtime/replicas/open-connections.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { LoadMetric } from '../../spec/service/policies.ts'
import type { PolicyContext } from './policy-context.ts'

const MAX_RESPONSE_BYTES = 1024 * 1024
/** A host under load answers slowly, and that is when its figures matter. */
const READ_TIMEOUT_MS = 10_000

export const createHostAutoscaling = (context: PolicyContext) => {
  const { table, engine, catalog, channel, now, log, signal } = context
  const countConnections = createOpenConnectionCounter(engine.docker, engine.image, signal)
  let latestView: ClusterView | undefined
  /** Waits for the next pass, so that it never writes over a record that it has not seen. */
  let decision: ((view: ClusterView) => void) | undefined

  /** Overload may be why a replica is unhealthy. */
  const listMeasured = (metric: LoadMetric) => {
    const { observed } = context.state
    return (observed?.rollout.replicas ?? []).flatMap((replica) => {
      const { container, isReady, status } = observed?.replicas.get(replica.id) ?? {}
      const isMeasured = replica.intent === 'run' && replica.spec.autoscale?.metric === metric
      const hasStarted = isReady || status?.health?.status === 'unhealthy'
      return isMeasured && hasStarted && container?.State.Running
        ? { key: replicaKey(replica), container: container.Id, pid: container.State.Pid }
        : []
    })
  }

  const readCpu = () =>
    listMeasured('cpu').map(async ({ key, container }): Promise<LoadReadings> => {
      const { cpuMs } = await engine.docker.stats(container)
      return { [key]: { container, cpuMs, at: now() } }
    })

  const readConnections = async (): Promise<LoadReadings> => {
    const replicas = listMeasured('connections')
    const counts = replicas.length > 0 ? await countConnections(replicas.map(({ pid }) => pid)) : []
    return Object.fromEntries(
      replicas.map(({ key, container }, index) => [
        key,
        { container, connections: counts[index], at: now() },
      ]),
    )
  }

  /** `explain` names the replica whose figures are missing. */
  const orNothing = (reading: Promise<LoadReadings>): Promise<LoadReadings> =>
    reading.catch((error: unknown) => {
      log.debug({ error: describeError(error) }, 'could not measure the load of a replica')
      return {}
    })

  const readLocal = async (): Promise<LoadReadings> =>
    Object.assign({}, ...(await Promise.all([...readCpu(), readConnections()].map(orNothing))))

  const readHost = async ({ self, state }: ClusterView, hostId: string): Promise<LoadReadings> => {
    if (hostId === self) return readLocal()
    const member = catalog
      .snapshot()
      .members.find(({ id }) => id === state.hosts.get(hostId)?.member)
    if (member?.status !== 'alive') return {}
    const body = await channel.fetch(
      member,
      '/v1/load',
      MAX_RESPONSE_BYTES,
      deadlineSignal(READ_TIMEOUT_MS, signal),
    )
    return v.parse(LoadReadingsSchema, JSON.parse(String(body)))
  }

  const deciding = createKeyedJobs<true>(async (_, stop) => {
    const autoscale = createAutoscaler(table)
    while (latestView && !stop.aborted) {
      const [view, interval] = [latestView, pause(SAMPLE_INTERVAL_MS, stop)]
      const readings = await Promise.all(
        listMeasuredHosts(view).map(
          async (id) => [id, await orNothing(readHost(view, id))] as const,
        ),
      )
      decision = (current) => autoscale(current, new Map(readings), now())
      context.wake()
      await interval
    }
  }, signal)

  return {
    readLocal,
    update: (view: ClusterView): number => {
      const [isDecider, decide] = [isAutoscaleDecider(view), decision]
      ;[latestView, decision] = [view, undefined]
      deciding.sync(new Map(isDecider ? [['decider', true]] : []))
      if (isDecider) decide?.(view)
      return Number.POSITIVE_INFINITY
    },
  }
}
