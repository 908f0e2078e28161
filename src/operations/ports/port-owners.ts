// Which containers of an engine have the ports that a project wants. Pure.

import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { groupBy } from '../../lib/group-by.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { LABEL } from '../../runtime/labels.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { findForwarders } from '../../runtime/ports/forwarder-container.ts'
import { heldPorts } from '../../runtime/ports/plan-forwarders.ts'
import { boundPorts } from '../../runtime/ports/taken-ports.ts'
import { PORT_PUBLISHER } from '../../runtime/replicas/rollout.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { type HostPort, portsCollide } from '../../spec/service/host-ports.ts'

export type WantedPort = HostPort & { service: string; isForIngress?: boolean }

export type PortOwner = {
  /** Absent unless it belongs to a project of the cluster. */
  project?: string
  composeProject?: string | undefined
  /** Such as `the service shop/web`. */
  description: string
  ports: readonly HostPort[]
}

export const toPortOwners = (containers: readonly ContainerSummary[]): PortOwner[] =>
  containers.map((container) => {
    // A forwarder that is still starting lists no ports yet.
    const [forwarder] = findForwarders([container])
    const ports = [...boundPorts(container), ...(forwarder ? heldPorts(forwarder) : [])]
    const id = forwarder?.service ?? container.Labels[LABEL.replica]
    const composeProject = container.Labels[COMPOSE_PROJECT_LABEL]
    if (id === undefined)
      return {
        composeProject,
        description: `the container ${primaryContainerName(container)}`,
        ports,
      }
    const { project, service } = parseReplicaId(id)
    const description =
      service === PORT_PUBLISHER ? `the project ${project}` : `the service ${project}/${service}`
    return { project, description, ports }
  })

/** Returns a function that finds who among `takers` has a port. */
export const indexByPort = <Taker>(
  takers: readonly Taker[],
  portsOf: (taker: Taker) => readonly HostPort[],
): ((wanted: HostPort) => Taker | undefined) => {
  const taken = takers.flatMap((taker) => portsOf(taker).map((port) => ({ port, taker })))
  const byNumber = groupBy(taken, ({ port }) => port.port)
  return (wanted) =>
    byNumber.get(wanted.port)?.find(({ port }) => portsCollide(wanted, port))?.taker
}

/** The wanted ports that no service of the project has yet. Its services hand theirs over. */
export const findNewPorts = (
  wanted: readonly WantedPort[],
  owners: readonly PortOwner[],
  project: string,
): WantedPort[] => {
  const own = owners.filter(
    (owner) => owner.project === project || owner.project === INGRESS_PROJECT,
  )
  const findOwner = indexByPort(own, ({ ports }) => ports)
  return wanted.filter((port) => !handsOver(findOwner(port), port, project))
}

/** A proxy may still be stopping after the last route, or starting for another `up`. */
export const handsOver = (
  owner: PortOwner | undefined,
  port: WantedPort,
  project: string,
): boolean =>
  owner?.project === project || (port.isForIngress === true && owner?.project === INGRESS_PROJECT)
