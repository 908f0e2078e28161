import { listNodes } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'

/** Serf's default port. */
export const GOSSIP_PORT = 7946

/**
 * The host ports that running containers publish, and those that stopped nodes will need when they
 * restart. The ports of the stopped node `replaced` count as free.
 */
export const findUsedHostPorts = async (
  docker: Docker,
  replaced?: string,
): Promise<Set<number>> => {
  // The tunnel's UDP port has the number of the proxy's TCP port, which a new node must get again.
  const running = (await docker.listContainers()).filter(
    ({ Labels }) => Labels[LABEL.helper] !== 'tunnel',
  )
  const published = running.flatMap(({ Ports }) => Ports.map(({ PublicPort }) => PublicPort))
  const stopped = (await listNodes(docker)).filter(
    ({ State, Id }) => State !== 'running' && Id !== replaced,
  )
  const inspects = await Promise.all(
    stopped.map(({ Id }) => docker.inspectContainer(Id).catch(() => undefined)),
  )
  const reserved = inspects.flatMap((container) =>
    Object.values(container?.HostConfig.PortBindings ?? {}).flatMap((bindings) => bindings ?? []),
  )
  return new Set(
    [...published, ...reserved.map(({ HostPort }) => Number(HostPort))].filter(
      (port): port is number => port !== undefined && port > 0,
    ),
  )
}

/** The first port from `first` upwards that is not taken. */
export const firstFreePort = (taken: ReadonlySet<number>, first = GOSSIP_PORT): number => {
  for (let port = first; port <= 65_535; port++) if (!taken.has(port)) return port
  throw new CommandError('failed', `no port above ${first} is free for gossip`)
}
