// Opens the forwarders that a host lacks, each independently of the others, and remembers failures.
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, monotonicNow } from '../../lib/time.ts'
import { forwarderName, type PortForwarder } from './forwarder-container.ts'
import {
  explainCollision,
  type ForwarderDocker,
  type ForwarderFailure,
  openForwarder,
} from './open-forwarder.ts'

type ForwarderOpenerOptions = {
  docker: ForwarderDocker
  image: string
  onDone(): void
  log: Logger
}

type Attempts = { failure: ForwarderFailure; count: number; retryAt: number }

const RETRY = { firstMs: 1_000, maxMs: 30_000 }
/** Until then the port counts as being opened, so a busy engine does not fail `up`. */
const MAX_TRANSIENT_FAILURES = 3

export const createForwarderOpener = ({ docker, image, onDone, log }: ForwarderOpenerOptions) => {
  /** By container name. */
  const opening = new Map<string, { forwarder: PortForwarder; done: Promise<void> }>()
  const failed = new Map<string, Attempts>()
  const refused = new Set<number>()

  const record = (forwarder: PortForwarder, failure: ForwarderFailure | undefined): void => {
    const name = forwarderName(forwarder)
    const count = failed.get(name)?.count ?? 0
    if (!failure) return void failed.delete(name)
    if (failure.port !== undefined) refused.add(failure.port)
    const retryAt = monotonicNow() + backoffMs(count, RETRY)
    failed.set(name, { failure, count: count + 1, retryAt })
    if (count === 0 && !failure.absentAddress)
      log.warn({ service: forwarder.service, error: failure.reason }, 'could not publish a port')
  }

  const attempt = async (forwarder: PortForwarder, containers: readonly ContainerSummary[]) => {
    const [collision] = containers.flatMap((other) => explainCollision(forwarder, other) ?? [])
    record(forwarder, collision ?? (await openForwarder(docker, forwarder, image)))
  }

  return {
    /** Does nothing while the forwarder is being opened, or its retry is not due. */
    open: (forwarder: PortForwarder, containers: readonly ContainerSummary[]): void => {
      const name = forwarderName(forwarder)
      if (opening.has(name) || monotonicNow() < (failed.get(name)?.retryAt ?? 0)) return
      const done = attempt(forwarder, containers).finally(() => {
        opening.delete(name)
        onDone()
      })
      opening.set(name, { forwarder, done })
    },
    /** Forgets the failures of all other forwarders. */
    keepOnly: (missing: readonly PortForwarder[]): void => {
      const names = new Set(missing.map(forwarderName))
      for (const name of failed.keys()) if (!names.has(name)) failed.delete(name)
      if (names.size === 0) refused.clear()
    },
    opening: (): PortForwarder[] => [...opening.values()].map(({ forwarder }) => forwarder),
    failureOf: (forwarder: PortForwarder): ForwarderFailure | undefined => {
      const { failure, count = 0 } = failed.get(forwarderName(forwarder)) ?? {}
      return failure?.isTransient && count < MAX_TRANSIENT_FAILURES ? undefined : failure
    },
    refused: refused as ReadonlySet<number>,
    retryAt: (): number =>
      Math.min(...[...failed].flatMap(([name, { retryAt }]) => (opening.has(name) ? [] : retryAt))),
    /** Resolves when no forwarder is being opened. */
    settle: async (): Promise<void> => {
      await Promise.all([...opening.values()].map(({ done }) => done))
    },
  }
}
