// Copies volumes for an export, so that those of several hosts are of one moment. Each host records how far
// it has come, and releases its writers only when it has read that all others hold theirs.

import { findStandbyPolicy, listUsers } from '../../../scheduler/custody/data-unit.ts'
import { findOpenHandover } from '../../../scheduler/custody/handovers.ts'
import type { DataVolume } from '../../../scheduler/custody/records.ts'
import { hostName, volumeKey } from '../../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../../scheduler/view.ts'
import { describeLoss, isLost } from '../../../scheduler/volumes/lost-volumes.ts'
import { isCopiedPath } from '../../../spec/service/copied-paths.ts'
import { type Consistency, DEFAULT_CONSISTENCY } from '../../../spec/service/standby.ts'
import type { CustodyContext } from '../custody-context.ts'
import type { Obstacle } from '../refusals.ts'
import { toSnapshotRequest } from '../standby.ts'
import type { SnapshotRequest } from '../volume-driver.ts'
import { isSharedPath } from './replicated-sets.ts'
import { findCurrentHost } from './volume-sets.ts'

/** `peers` are the ids of the other hosts that take part. */
export type SetSnapshot = { id: string; volumes: readonly string[]; peers: readonly string[] }

/** Volumes whose writers are held in one way. */
type SnapshotPart = { volumes: readonly DataVolume[]; method: Consistency }

/** The steps, as they are recorded. A pause is limited, so it begins only after all stops and hooks. */
const [STAGED, READY_TO_PAUSE, STILL] = [1, 2, 3]

/** For another host's live copy of a large volume. */
const STAGE_TIMEOUT_MS = 6 * 3_600_000
/** For another service's stop or hook. */
const STILL_TIMEOUT_MS = 3_600_000
/** A step stays after its export has ended here, because a peer may not have read it yet. */
const MAX_RECORDED_EXPORTS = 20

export const findSnapshotObstacle = (
  view: ClusterView,
  { volumes, peers }: SetSnapshot,
): Obstacle | undefined => {
  const { self, state } = view
  const lost = volumes
    .flatMap((name) => state.volumes.get(volumeKey(self, name)) ?? [])
    .find(isLost)
  if (lost) return describeLoss(lost, state)
  const replaced = volumes.find(
    (name) =>
      !isCopiedPath(name) &&
      (findCurrentHost(view, name) !== self || findOpenHandover(state, name, self)),
  )
  if (replaced) return `${replaced} is being moved or replaced; try again`
  const silent = peers.find((id) => !isWorking(view, id))
  return silent && `${hostName(state, silent)} does not answer`
}

const isPause = ({ consistency, hook, isLive }: Consistency): boolean =>
  consistency === 'pause' && !hook && !isLive

const LIVE: Consistency = { ...DEFAULT_CONSISTENCY, isLive: true }

/** All pauses of a host are one, because a container may write to the volumes of several sets. */
const divideByMethod = (view: ClusterView, names: readonly string[]): SnapshotPart[] => {
  const { self, state } = view
  const parts = new Map<string, SnapshotPart>()
  for (const name of names) {
    const volume = state.volumes.get(volumeKey(self, name)) ?? { name }
    const own = isSharedPath(view, name)
      ? LIVE
      : (findStandbyPolicy(state, [volume]) ?? DEFAULT_CONSISTENCY)
    const key = isPause(own) ? 'pause' : `${listUsers(state, [volume])}`
    const { volumes = [], method = own } = parts.get(key) ?? {}
    parts.set(key, {
      volumes: [...volumes, volume],
      method: own.max_pause < method.max_pause ? own : method,
    })
  }
  return [...parts.values()]
}

/** Resolves once the export volumes of the id are filled. */
export const snapshotSet = async (
  context: CustodyContext,
  view: ClusterView,
  snapshot: SetSnapshot,
  stop: AbortSignal,
): Promise<void> => {
  const { id, peers } = snapshot
  const parts = divideByMethod(view, snapshot.volumes)
  const failure = new AbortController()
  const signal = AbortSignal.any([stop, failure.signal])
  const join = createRendezvous(context, snapshot, parts, signal)
  const copy = async (part: SnapshotPart): Promise<void> => {
    const request = toSnapshotRequest(context, { id, volumes: part.volumes }, part.method, signal)
    const rendezvous = parts.length + peers.length > 1 ? join(part) : undefined
    await context.driver.snapshot({ ...request, rendezvous }, signal)
  }
  // A wait notices an abort only at a pass, and writers may be held until then.
  signal.addEventListener('abort', context.wake)
  await Promise.all(parts.map((part) => copy(part).catch((error: unknown) => failure.abort(error))))
  signal.removeEventListener('abort', context.wake)
  signal.throwIfAborted()
}

const createRendezvous = (
  { self, edit, until }: CustodyContext,
  { id, peers }: SetSnapshot,
  parts: readonly SnapshotPart[],
  signal: AbortSignal,
) => {
  const steps = new Map(parts.map((part) => [part, 0]))
  const reach = (part: SnapshotPart, step: number): void => {
    steps.set(part, step)
    edit(({ exports = [] }) => ({
      exports: [
        ...exports.filter((each) => each.id !== id),
        { id, step: Math.min(...steps.values()) },
      ].slice(-MAX_RECORDED_EXPORTS),
    }))
  }
  const untilAllReach = (step: number, timeoutMs: number) =>
    until(
      ({ state }) =>
        [self, ...peers].every((host) =>
          state.custody.hosts
            .get(host)
            ?.exports?.some((each) => each.id === id && each.step >= step),
        ),
      { what: 'the copies of the other volumes', timeoutMs, signal },
    )

  return (part: SnapshotPart): SnapshotRequest['rendezvous'] => ({
    beforeStill: async () => {
      const step = isPause(part.method) ? READY_TO_PAUSE : STAGED
      reach(part, step)
      await untilAllReach(step, STAGE_TIMEOUT_MS)
    },
    whileStill: async (work) => {
      reach(part, STILL)
      await work()
      await untilAllReach(STILL, isPause(part.method) ? part.method.max_pause : STILL_TIMEOUT_MS)
    },
  })
}
