// Opens the holders that a host lacks, each independently of the others, and remembers failures.
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, monotonicNow } from '../../lib/time.ts'
import { type Holder, holderName } from './forwarder-container.ts'
import {
  explainCollision,
  type HolderDocker,
  type HolderFailure,
  openHolder,
} from './open-forwarder.ts'

type HolderOpenerOptions = { docker: HolderDocker; image: string; onDone(): void; log: Logger }

type Attempts = { failure: HolderFailure; count: number; retryAt: number }

const RETRY = { firstMs: 1_000, maxMs: 30_000 }
/** Until then the port counts as being opened, so a busy engine does not fail `up`. */
const MAX_TRANSIENT_FAILURES = 3

export const createHolderOpener = ({ docker, image, onDone, log }: HolderOpenerOptions) => {
  /** By container name. */
  const opening = new Map<string, { holder: Holder; done: Promise<void> }>()
  const failed = new Map<string, Attempts>()
  const refused = new Set<number>()

  const record = (holder: Holder, failure: HolderFailure | undefined): void => {
    const name = holderName(holder)
    const count = failed.get(name)?.count ?? 0
    if (!failure) return void failed.delete(name)
    if (failure.port !== undefined) refused.add(failure.port)
    const retryAt = monotonicNow() + backoffMs(count, RETRY)
    failed.set(name, { failure, count: count + 1, retryAt })
    if (count === 0 && !failure.absentAddress)
      log.warn({ service: holder.service, error: failure.reason }, 'could not publish a port')
  }

  const attempt = async (holder: Holder, containers: readonly ContainerSummary[]) => {
    const [collision] = containers.flatMap((other) => explainCollision(holder, other) ?? [])
    record(holder, collision ?? (await openHolder(docker, holder, image)))
  }

  return {
    /** Does nothing while the holder is being opened, or its retry is not due. */
    open: (holder: Holder, containers: readonly ContainerSummary[]): void => {
      const name = holderName(holder)
      if (opening.has(name) || monotonicNow() < (failed.get(name)?.retryAt ?? 0)) return
      const done = attempt(holder, containers).finally(() => {
        opening.delete(name)
        onDone()
      })
      opening.set(name, { holder, done })
    },
    /** Forgets the failures of all other holders. */
    keepOnly: (missing: readonly Holder[]): void => {
      const names = new Set(missing.map(holderName))
      for (const name of failed.keys()) if (!names.has(name)) failed.delete(name)
      if (names.size === 0) refused.clear()
    },
    opening: (): Holder[] => [...opening.values()].map(({ holder }) => holder),
    failureOf: (holder: Holder): HolderFailure | undefined => {
      const { failure, count = 0 } = failed.get(holderName(holder)) ?? {}
      return failure?.isTransient && count < MAX_TRANSIENT_FAILURES ? undefined : failure
    },
    refused: refused as ReadonlySet<number>,
    retryAt: (): number =>
      Math.min(...[...failed].flatMap(([name, { retryAt }]) => (opening.has(name) ? [] : retryAt))),
    /** Resolves when no holder is being opened. */
    settle: async (): Promise<void> => {
      await Promise.all([...opening.values()].map(({ done }) => done))
    },
  }
}
