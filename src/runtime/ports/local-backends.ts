// Finds the replicas to which the host can send a published port without a hop in between. Pure.
import type { ContainerInspect, EndpointSettings } from '../../drivers/docker/container-types.ts'
import { ipFamily } from '../../lib/ip.ts'
import type { ObservedReplica } from '../replicas/observed-replicas.ts'
import type { Replica } from '../replicas/rollout.ts'
import type { BoundPort } from './taken-ports.ts'

type LocalReplica = Replica & Partial<Pick<ObservedReplica, 'isReady' | 'container'>>

/** One entry for each IP family in which Docker's firewall lets ports of the container through. */
export type LocalBackend = { address: string /** Such as `80/tcp`. */; ports: readonly string[] }

/** While no host has a ready replica, running ones serve: a program may answer before it is healthy. */
export const findLocalBackends = (
  replicas: readonly LocalReplica[],
  readyElsewhere: number,
): LocalBackend[][] => {
  const running = replicas.filter(
    ({ container, intent }) => container?.State.Status === 'running' && intent !== 'drain',
  )
  const ready = running.filter(({ isReady }) => isReady)
  return (ready.length + readyElsewhere > 0 ? ready : running).map(toBackends)
}

const toBackends = ({ container, spec }: LocalReplica): LocalBackend[] => {
  if (!container) return []
  const endpoint = findGatewayEndpoint(container, spec)
  const bound = listBoundPorts(container)
  return [endpoint?.IPAddress, endpoint?.GlobalIPv6Address].flatMap((address) => {
    if (!address) return []
    const inFamily = bound.filter((port) => ipFamily(port.address ?? '') === ipFamily(address))
    return { address, ports: inFamily.map(({ target, protocol }) => `${target}/${protocol}`) }
  })
}

/** Docker publishes ports on the network that has the container's default route. */
const findGatewayEndpoint = (
  { NetworkSettings }: ContainerInspect,
  { networking }: Replica['spec'],
): EndpointSettings | undefined =>
  Object.entries(NetworkSettings.Networks)
    .filter(
      ([name]) =>
        !networking?.attachments.some(({ network }) => network.internal && network.name === name),
    )
    .sort(
      ([nameA, a], [nameB, b]) =>
        (b.GwPriority ?? 0) - (a.GwPriority ?? 0) ||
        Number(isDualStack(b)) - Number(isDualStack(a)) ||
        (nameA < nameB ? -1 : 1),
    )[0]?.[1]

const isDualStack = ({ IPAddress, GlobalIPv6Address }: EndpointSettings): boolean =>
  Boolean(IPAddress && GlobalIPv6Address)

/** The ports of the host that replica 1 has itself, and its address to which they lead. */
export const findOwnPorts = (
  replicas: readonly LocalReplica[],
): { ownPorts: BoundPort[]; ownAddress?: string } => {
  const first = replicas.find(({ number, intent }) => number === 1 && intent === 'run')
  if (!first?.container?.State.Running) return { ownPorts: [] }
  const ownAddress = findGatewayEndpoint(first.container, first.spec)?.IPAddress
  return { ownPorts: listBoundPorts(first.container), ...(ownAddress && { ownAddress }) }
}

const listBoundPorts = ({ NetworkSettings }: ContainerInspect): BoundPort[] =>
  Object.entries(NetworkSettings.Ports).flatMap(([name, bindings]) => {
    const [target, protocol = 'tcp'] = name.split('/')
    return (bindings ?? []).map(({ HostIp, HostPort }) => ({
      port: Number(HostPort),
      protocol,
      address: HostIp,
      target: Number(target),
    }))
  })
