import type { ContainerInspect, PortMap } from '../../drivers/docker/container-types.ts'
import type { ChildPort, ChildSettings } from '../../spec/types.ts'
import { isSwarmTask } from '../labels.ts'

/**
 * In these network modes Docker publishes nothing, or everything is on the host's network anyway.
 */
const MODES_WITHOUT_PUBLISHING = /^(host|none|container:.*)$/

/**
 * Warns about a child's `ports` that are not published. Docker can publish only on the node, and a
 * plain `docker run` of the node knows nothing about serfnode.yml. `relayed` holds the ports that a
 * relay publishes.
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
  // A Swarm service publishes ports for its tasks, and the tasks reach each other without them.
  if (MODES_WITHOUT_PUBLISHING.test(HostConfig.NetworkMode) || isSwarmTask(Config.Labels))
    return undefined
  const bound = { ...HostConfig.PortBindings, ...NetworkSettings.Ports, ...relayed }
  const missing = ports
    .filter(({ container, protocol }) => (bound[`${container}/${protocol}`] ?? []).length === 0)
    .map(formatPort)
  if (missing.length === 0) return undefined
  const options = missing.map((port) => `-p ${port}`).join(' ')
  const verb = missing.length === 1 ? 'is' : 'are'
  return `${missing.join(', ')} ${verb} not published on the node: docker run ${options}`
}

/**
 * Warns about a child's `ports` that are published under another number because theirs is in use.
 */
export const remappedPortsWarning = (
  { ports }: Pick<ChildSettings, 'ports'>,
  relayed: PortMap,
): string | undefined => {
  const warnings = ports.flatMap(({ container, protocol, host }) => {
    const hostPorts = (relayed[`${container}/${protocol}`] ?? []).map(({ HostPort }) => HostPort)
    if (host === undefined || hostPorts.length === 0 || hostPorts.includes(`${host}`)) return []
    return [`host port ${host} is in use: ${container}/${protocol} is published at ${hostPorts[0]}`]
  })
  return warnings.length === 0 ? undefined : warnings.join('; ')
}

/** In the syntax of `docker run -p`. */
const formatPort = ({ container, protocol, host, address }: ChildPort): string => {
  const ip = address?.includes(':') ? `[${address}]` : address
  const hostParts = ip === undefined ? [host] : [ip, host ?? '']
  const port = `${container}${protocol === 'udp' ? '/udp' : ''}`
  return [...hostParts, port].filter((part) => part !== undefined).join(':')
}
