// Starts and removes a host's anchors as the scheduler plans them.
import { isDeepStrictEqual } from 'node:util'
import { describeError } from '../../../lib/errors.ts'
import { pause, RESYNC_MS } from '../../../lib/time.ts'
import type { RuntimeDocker } from '../../docker.ts'
import { type AnchoredVolume, anchorVolume, listAnchors, removeAnchor } from './anchor-container.ts'

export type AnchorPlan = {
  /** By volume name: the keys of the services that need it. */
  volumes: ReadonlyMap<string, readonly string[]>
  /** Volumes that a handover is about to replace or set aside. It looks after their anchors. */
  exchanged: readonly string[]
  /** The projects whose records are complete. Only their anchors may be removed. */
  projects: readonly string[]
}

type AnchorKeeperOptions = {
  docker: RuntimeDocker
  image: string
  now(): number
  /** Asks for another `update`. */
  onApplied(): void
  onProblem(problem: string | undefined): void
}

const RETRY_MS = 10_000
/** An engine that is slow with an anchor must not keep a replica from being stopped. */
const MAX_WAIT_MS = 5_000
const NEVER = Number.POSITIVE_INFINITY
const NO_ANCHORS: AnchorPlan = { volumes: new Map(), exchanged: [], projects: [] }

export const createAnchorKeeper = (options: AnchorKeeperOptions) => {
  const { docker, now } = options
  let [plan, applied] = [NO_ANCHORS, NO_ANCHORS]
  let checkAt = 0
  let work: Promise<void> | undefined

  /** Resolves to what has failed. */
  const apply = async (added: AnchorPlan['volumes']): Promise<string[]> => {
    const anchors = await listAnchors(docker)
    const running = anchors.flatMap(({ volume, isRunning }) => (isRunning ? volume : []))
    const missing = [...added.keys()].filter((name) => !running.includes(name))
    const volumes = missing.length > 0 ? await docker.listVolumes() : []
    const results = await Promise.allSettled([
      ...anchors.filter((each) => isObsolete(each, plan)).map((each) => removeAnchor(docker, each)),
      ...volumes
        .filter(({ Name }) => missing.includes(Name))
        .map((volume) => anchorVolume(options, volume, added.get(volume.Name)?.[0])),
    ])
    return results.flatMap((each) => (each.status === 'rejected' ? describeError(each.reason) : []))
  }

  const isDue = (): boolean => now() >= checkAt || !isDeepStrictEqual(plan, applied)

  const applyPlan = async (): Promise<void> => {
    const [next, isCheck] = [plan, now() >= checkAt || plan.volumes.size === 0]
    // Only a check replaces an anchor that is gone: whoever removed it is about to delete its volume.
    const added = new Map(
      [...next.volumes].filter(([name]) => isCheck || !applied.volumes.has(name)),
    )
    const [failure] = await apply(added).catch((error: unknown) => [describeError(error)])
    applied = next
    const delayMs = failure ? RETRY_MS : next.volumes.size > 0 ? RESYNC_MS : NEVER
    checkAt = Math.min(isCheck ? NEVER : checkAt, now() + delayMs)
    if (failure || isCheck)
      options.onProblem(
        failure &&
          `do not prune volumes, as a container that protects them from it has failed: ${failure}`,
      )
  }

  const catchUp = async (): Promise<void> => {
    do await applyPlan()
    while (isDue())
    work = undefined
    options.onApplied()
  }

  return {
    /** Returns the time at which to call it again. */
    update: (next: AnchorPlan): number => {
      plan = next
      if (!work && isDue()) work = catchUp()
      return work ? NEVER : checkAt
    },
    /** Resolves when the latest plan is applied, has failed, or takes too long. */
    settled: async (): Promise<void> => {
      if (!work) return
      const done = new AbortController()
      await Promise.race([work, pause(MAX_WAIT_MS, done.signal)])
      done.abort()
    },
    /** The keys of the services for which there may be an anchor. */
    services: (): string[] =>
      [...new Set([...plan.volumes.values(), ...applied.volumes.values()].flat())].sort(),
  }
}

const isObsolete = (
  { volume, service }: AnchoredVolume,
  { volumes, exchanged, projects }: AnchorPlan,
): boolean =>
  !volumes.has(volume) &&
  !exchanged.includes(volume) &&
  projects.some((project) => service?.startsWith(`${project}/`) ?? true)
