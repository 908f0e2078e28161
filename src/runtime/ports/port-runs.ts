import { fixedPort } from '../../spec/service/host-ports.ts'
import type { PublishedPort } from '../../spec/service/networking.ts'

/** `count` ports whose numbers follow each other, in the container and on the host. */
export type PortRun = PublishedPort & { count: number }

/**
 * Fewer neighbors than this are separate ports to their user rather than a range, and removing one
 * must not cut the others.
 */
const MIN_RUN_LENGTH = 4

export const portKey = ({ protocol, address, published, target }: PublishedPort): string =>
  [protocol, address, published, target].join()

/** The ports of a run. */
export const expandRun = ({ count, ...first }: PortRun): PublishedPort[] =>
  Array.from({ length: count }, (_, offset) => portAt(first, offset))

const portAt = (first: PublishedPort, offset: number): PublishedPort => {
  const published = fixedPort(first.published)
  return {
    ...first,
    target: first.target + offset,
    ...(published !== undefined && { published: String(published + offset) }),
  }
}

/** Groups ports into runs. A port for which `standsAlone` holds is a run of its own. */
export const toRuns = (
  ports: readonly PublishedPort[],
  standsAlone: (port: PublishedPort) => boolean,
): PortRun[] => {
  const runs: PortRun[] = []
  const byNextPort = new Map<string, PortRun>()
  for (const port of [...ports].sort((a, b) => a.target - b.target)) {
    const continued = standsAlone(port) ? undefined : byNextPort.get(portKey(port))
    const run = continued ?? { ...port, count: 0 }
    if (!continued) runs.push(run)
    run.count++
    if (!standsAlone(port)) byNextPort.set(portKey(portAt(port, 1)), run)
  }
  return runs.flatMap((run) =>
    run.count < MIN_RUN_LENGTH ? expandRun(run).map((port) => ({ ...port, count: 1 })) : run,
  )
}
