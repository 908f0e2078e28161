// Which containers of an engine have a port, and whether they are about to give it up. Pure.
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { type HostPort, portsCollide } from '../../spec/service/host-ports.ts'
import { LABEL } from '../labels.ts'
import type { HostAssignments } from '../replicas/assignments.ts'

/** A port of the host, and the port of the container to which Docker sends it. */
export type BoundPort = HostPort & { target: number }

export const boundPorts = ({ Ports }: Pick<ContainerSummary, 'Ports'>): BoundPort[] =>
  Ports.flatMap(({ IP, PublicPort, PrivatePort, Type }) =>
    PublicPort ? { port: PublicPort, protocol: Type, address: IP, target: PrivatePort } : [],
  )

/** The first of `wanted` that collides with one of `taken`. */
export const findCollision = (
  wanted: readonly HostPort[],
  taken: readonly HostPort[],
): HostPort | undefined => {
  const numbers = new Set(taken.map(({ port }) => port))
  return wanted.find(
    (port) => numbers.has(port.port) && taken.some((other) => portsCollide(port, other)),
  )
}

/** Whether the container is a replica that this host is going to replace or remove. */
export const isOutgoingReplica = (
  { Labels }: Pick<ContainerSummary, 'Labels'>,
  assignments: HostAssignments,
): boolean => {
  const id = Labels[LABEL.replica]
  if (id === undefined) return false
  const { project, service, number } = parseReplicaId(id)
  if (!Object.hasOwn(assignments, project)) return false
  const assignment = assignments[project]?.services[service]
  return assignment?.spec.version !== Labels[LABEL.spec] || !assignment?.numbers.includes(number)
}
