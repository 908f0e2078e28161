import type { ContainerInspect, PortMap } from '../../drivers/docker/container-types.ts'
import type { ChildPort, ChildSettings } from '../../spec/types.ts'
import { isSwarmTask } from '../swarm-task.ts'

// There the engine publishes nothing, or everything is on the host's network anyway.
const HAS_NO_PORTS = /^(host|none|container:.*)$/

/**
 * A warning when `ports` of the child are published nowhere: Docker publishes on the node only, and
 * a plain `docker run` of it knows nothing of serfnode.yml. `relayed`: by another container.
 */
export const unpublishedPortsWarning = (
  { ports }: Pick<ChildSettings, 'ports'>,
  {
    Config,
    HostConfig,
    NetworkSettings,
  }: Pick<ContainerInspect, 'Config' | 'HostConfig' | 'NetworkSettings'>,
  relayed: PortMap = {},
): string | undefined => {
  // A service of Docker Swarm publishes for its tasks, and they reach each other without.
  if (HAS_NO_PORTS.test(HostConfig.NetworkMode) || isSwarmTask(Config.Labels)) return undefined
  const bound = { ...HostConfig.PortBindings, ...NetworkSettings.Ports, ...relayed }
  const missing = ports
    .filter(({ container, protocol }) => (bound[`${container}/${protocol}`] ?? []).length === 0)
    .map(written)
  if (missing.length === 0) return undefined
  const options = missing.map((port) => `-p ${port}`).join(' ')
  const are = missing.length === 1 ? 'is' : 'are'
  return `${missing.join(', ')} ${are} not published on the node: docker run ${options}`
}

/** A warning when `ports` of the child are not at the numbers that it wants, because those are taken. */
export const remappedPortsWarning = (
  { ports }: Pick<ChildSettings, 'ports'>,
  relayed: PortMap,
): string | undefined => {
  const moved = ports.flatMap(({ container, protocol, host }) => {
    const found = (relayed[`${container}/${protocol}`] ?? []).map(({ HostPort }) => HostPort)
    if (host === undefined || found.length === 0 || found.includes(`${host}`)) return []
    return [
      `port ${host} of the host is taken: ${container}/${protocol} is published at ${found[0]}`,
    ]
  })
  return moved.length === 0 ? undefined : moved.join('; ')
}

/** As `docker run -p` takes it. */
const written = ({ container, protocol, host, address }: ChildPort): string => {
  const ip = address?.includes(':') ? `[${address}]` : address
  const front = ip === undefined ? [host] : [ip, host ?? '']
  const port = `${container}${protocol === 'udp' ? '/udp' : ''}`
  return [...front, port].filter((part) => part !== undefined).join(':')
}
