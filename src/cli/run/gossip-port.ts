import type { Docker } from '../../drivers/docker/client.ts'
import { CliError } from '../cli-error.ts'
import { listNodes } from '../engine/nodes.ts'

/** Serf's own port. */
export const GOSSIP_PORT = 7946

/**
 * Host ports that containers of the engine hold, and those that its stopped nodes will want again
 * when they are started; those of the stopped node `replaced` are free.
 */
export const findUsedHostPorts = async (
  docker: Docker,
  replaced?: string,
): Promise<Set<number>> => {
  const running = await docker.listContainers()
  const open = running.flatMap(({ Ports }) => Ports.map(({ PublicPort }) => PublicPort))
  const stopped = (await listNodes(docker)).filter(
    ({ State, Id }) => State !== 'running' && Id !== replaced,
  )
  const inspects = await Promise.all(
    stopped.map(({ Id }) => docker.inspectContainer(Id).catch(() => undefined)),
  )
  const wanted = inspects.flatMap((one) =>
    Object.values(one?.HostConfig.PortBindings ?? {}).flatMap((bindings) => bindings ?? []),
  )
  return new Set(
    [...open, ...wanted.map(({ HostPort }) => Number(HostPort))].filter(
      (port): port is number => port !== undefined && port > 0,
    ),
  )
}

/** The first port from `first` on that nobody holds. */
export const firstFreePort = (taken: ReadonlySet<number>, first = GOSSIP_PORT): number => {
  for (let port = first; port <= 65_535; port++) if (!taken.has(port)) return port
  throw new CliError('failed', `no port above ${first} is free for gossip`)
}
