// Without its engine, a host can tell whether a replica lives only by connecting to its ports.

import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { joinHostPort } from '../../lib/net.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import { parseEngineTime } from '../observed-container.ts'
import type { ObservedReplicas } from '../replicas/observed-replicas.ts'

export type ProbeTarget = {
  replicaId: string
  /** Identifies the run of its container. */
  runKey: string
  /** Unix ms. */
  startedAt: number
  isReady: boolean
  /** As `host:port`. One answer is enough. */
  addresses: readonly string[]
  /** The Compose file names the ports. Those of an image may belong to another of its programs. */
  isDeclared: boolean
}

type ProbeVerdict = 'answers' | 'silent'

/** By replica id. A replica has none if its ports do not tell whether it lives. */
export type ProbeVerdicts = ReadonlyMap<string, ProbeVerdict | undefined>

const MAX_ADDRESSES = 16
const SILENT_AFTER_MISSES = 3
/** A program that has not opened its image's ports by this age is not going to. */
const LISTENS_WITHIN_MS = 60_000

/** The running replicas that have a port. A job's end is no failure, so it has none. */
export const listProbeTargets = (
  { rollout, replicas }: ObservedReplicas,
  addressesOf: (container: ContainerInspect) => readonly string[] | undefined,
): ProbeTarget[] =>
  rollout.replicas.flatMap(({ id, spec }) => {
    const { container, isReady = false } = replicas.get(id) ?? {}
    if (!container?.State.Running || isJob(spec)) return []
    const isDeclared = spec.listens.length > 0
    const addresses = (isDeclared ? spec.listens : spec.exposes)
      .flatMap((port) => (addressesOf(container) ?? []).map((ip) => joinHostPort(ip, port)))
      .slice(0, MAX_ADDRESSES)
    const startedAt = parseEngineTime(container.State.StartedAt)
    const runKey = `${container.Id} ${startedAt}`
    return addresses.length > 0
      ? { replicaId: id, runKey, startedAt, isReady, addresses, isDeclared }
      : []
  })

type ProbeHistory = { hasAnswered: boolean; misses: number; probedAt: number }

/** `clock` returns Unix ms. */
export const createReplicaProbes = (
  canConnect: (address: string) => Promise<boolean>,
  clock: () => number,
) => {
  /** By run key. */
  const histories = new Map<string, ProbeHistory>()

  const probe = async ({ runKey, addresses }: ProbeTarget, countsMiss: boolean): Promise<void> => {
    const answers = (await Promise.all(addresses.map(canConnect))).includes(true)
    const { hasAnswered = false, misses = 0 } = histories.get(runKey) ?? {}
    histories.set(runKey, {
      hasAnswered: hasAnswered || answers,
      misses: countsMiss && !answers ? misses + 1 : 0,
      probedAt: clock(),
    })
  }

  const needsBaseline = ({ runKey, startedAt, isReady, isDeclared }: ProbeTarget): boolean => {
    if (isDeclared || !isReady) return false
    const history = histories.get(runKey)
    const dueAt = startedAt + LISTENS_WITHIN_MS
    return !history || (!history.hasAnswered && history.probedAt < dueAt && clock() >= dueAt)
  }

  const judge = ({ runKey, isDeclared }: ProbeTarget): ProbeVerdict | undefined => {
    const { hasAnswered = false, misses = 0 } = histories.get(runKey) ?? {}
    if (!isDeclared && !hasAnswered) return undefined
    return misses >= SILENT_AFTER_MISSES ? 'silent' : 'answers'
  }

  return {
    /** While the engine works: learns, in two tries at most, which runs use their image's ports. */
    learn: async (targets: readonly ProbeTarget[]): Promise<void> => {
      for (const [key, history] of histories) {
        if (targets.some(({ runKey }) => runKey === key)) history.misses = 0
        else histories.delete(key)
      }
      await Promise.all(targets.filter(needsBaseline).map((target) => probe(target, false)))
    },
    /** During an outage: probes each target once. */
    check: async (targets: readonly ProbeTarget[]): Promise<ProbeVerdicts> => {
      await Promise.all(targets.map((target) => probe(target, true)))
      return new Map(targets.map((target) => [target.replicaId, judge(target)]))
    },
  }
}
