import type { ContainerInspect, PortMap } from '../../drivers/docker/container-types.ts'
import { findReachableBindings } from '../../drivers/docker/port-bindings.ts'
import type { ChildPort, ChildSettings } from '../../spec/types.ts'

/** `5672/tcp` to the ports at which the service's address has it. */
export type AdvertisedPorts = Record<string, string[]>

/** The address that is told with the ports: the node's own, or one of its host. */
export type AdvertiseAt = 'container' | { host: string }

/**
 * The ports to tell other nodes. At the node's own address (`container`) a port is itself: those
 * that the user published and those that the children name. At an address of the host it is what is
 * published there.
 */
export const advertisedPorts = (
  published: PortMap,
  children: readonly Pick<ChildSettings, 'ports' | 'expose'>[],
  at: AdvertiseAt,
): AdvertisedPorts => {
  if (at !== 'container') {
    return sorted(
      Object.entries(published).map(([port, bindings]) => [
        port,
        [
          ...new Set(
            findReachableBindings(bindings, at.host).flatMap(({ HostPort }) => HostPort ?? []),
          ),
        ],
      ]),
    )
  }
  const bound = Object.entries(published).filter(([, bindings]) => (bindings ?? []).length > 0)
  const named = children.flatMap(({ ports, expose }) => [...ports, ...expose].map(portName))
  const all = new Set([...bound.map(([port]) => port), ...named])
  return sorted([...all].map((port) => [port, [port.split('/')[0] ?? port]]))
}

/**
 * The TCP ports for which other hosts need the forwarder of this node: all that the node publishes, and that
 * the children or their images name. Not `nodePorts`, the ports of the node itself. None, when the service's
 * address has each under its own number.
 */
export const proxiedPorts = (
  advertised: AdvertisedPorts,
  children: readonly Pick<ChildSettings, 'ports' | 'expose'>[],
  containers: readonly { Config: Pick<ContainerInspect['Config'], 'ExposedPorts'> }[],
  nodePorts: readonly number[],
): number[] => {
  const named = children.flatMap(({ ports, expose }) => [...ports, ...expose].map(portName))
  const ofImages = containers.flatMap(({ Config }) => Object.keys(Config.ExposedPorts ?? {}))
  const all = new Set([...Object.keys(advertised), ...named, ...ofImages])
  const ports = [...all].flatMap((name) => {
    const [port = '', protocol] = name.split('/')
    const isService = protocol === 'tcp' && !nodePorts.includes(Number(port))
    return isService ? [{ port, isHidden: !advertised[name]?.includes(port) }] : []
  })
  return ports.some(({ isHidden }) => isHidden) ? ports.map(({ port }) => Number(port)) : []
}

/** `80/tcp` */
export const portName = ({ container, protocol }: ChildPort): string => `${container}/${protocol}`

const sorted = (entries: [string, string[]][]): AdvertisedPorts =>
  Object.fromEntries(
    entries
      .filter(([, ports]) => ports.length > 0)
      .sort(([a], [b]) => Number.parseInt(a, 10) - Number.parseInt(b, 10) || (a < b ? -1 : 1)),
  )
