import type { ContainerInspect, PortMap } from '../../drivers/docker/container-types.ts'
import { findReachableBindings } from '../../drivers/docker/port-bindings.ts'
import type { ChildSettings } from '../../spec/types.ts'

/** Maps a container port such as `5672/tcp` to the ports that reach it at the service's address. */
export type AdvertisedPorts = Record<string, string[]>

/** The address that is advertised with the ports: the node's own, or one of its host. */
export type AdvertiseAt = 'container' | { host: string }

type ChildPorts = Pick<ChildSettings, 'ports' | 'expose'>
type ContainerPorts = { Config: Pick<ContainerInspect['Config'], 'ExposedPorts'> }

/**
 * The ports to advertise to other nodes. At the node's own address, each port that is published or
 * that a child declares maps to itself. At a host address, each maps to the ports published there.
 */
export const advertisedPorts = (
  published: PortMap,
  children: readonly ChildPorts[],
  at: AdvertiseAt,
): AdvertisedPorts => {
  if (at !== 'container') {
    return toSortedRecord(
      Object.entries(published).map(([port, bindings]) => {
        const reachable = findReachableBindings(bindings, at.host)
        return [port, [...new Set(reachable.flatMap(({ HostPort }) => HostPort ?? []))]]
      }),
    )
  }
  const bound = Object.entries(published).filter(([, bindings]) => (bindings ?? []).length > 0)
  const ports = new Set([...bound.map(([port]) => port), ...children.flatMap(settingsPorts)])
  return toSortedRecord([...ports].map((port) => [port, [port.split('/')[0] ?? port]]))
}

/**
 * The TCP ports for which other hosts need this node's proxy: all that the node publishes or that
 * the children or their images declare, except the node's own `nodePorts`. Empty if the service's
 * address offers each of them under its own number.
 */
export const proxiedPorts = (
  advertised: AdvertisedPorts,
  children: readonly ChildPorts[],
  containers: readonly ContainerPorts[],
  nodePorts: readonly number[],
): number[] => {
  const names = new Set([
    ...Object.keys(advertised),
    ...children.flatMap(settingsPorts),
    ...containers.flatMap(imagePorts),
  ])
  const ports = [...names].flatMap((name) => {
    const [port = '', protocol] = name.split('/')
    const isService = protocol === 'tcp' && !nodePorts.includes(Number(port))
    return isService ? [{ port, isDirect: advertised[name]?.includes(port) }] : []
  })
  return ports.every(({ isDirect }) => isDirect) ? [] : ports.map(({ port }) => Number(port))
}

/** The ports that a child or its image declares, such as `80/tcp`. */
export const declaredPorts = (
  child: ChildPorts,
  container: ContainerPorts | undefined,
): string[] => [...settingsPorts(child), ...(container ? imagePorts(container) : [])]

const settingsPorts = ({ ports, expose }: ChildPorts): string[] =>
  [...ports, ...expose].map(({ container, protocol }) => `${container}/${protocol}`)

const imagePorts = ({ Config }: ContainerPorts): string[] => Object.keys(Config.ExposedPorts ?? {})

const toSortedRecord = (entries: [string, string[]][]): AdvertisedPorts =>
  Object.fromEntries(
    entries
      .filter(([, ports]) => ports.length > 0)
      .sort(([a], [b]) => Number.parseInt(a, 10) - Number.parseInt(b, 10) || (a < b ? -1 : 1)),
  )
