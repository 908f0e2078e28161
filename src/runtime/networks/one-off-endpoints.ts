// The one-off containers of a host as endpoints. One that is about to be created has a reservation.
// After that its labels say the same, so it keeps its addresses when the node restarts. Pure.

import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { splitServiceKey, toServiceKey } from '../../lib/replica-key.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import { LABEL } from '../labels.ts'
import type { HostAssignments } from '../replicas/assignments.ts'
import { leasedAddresses } from './held-addresses.ts'
import type { ContainerAddresses, LeaseRequest } from './leases.ts'
import { isAttached } from './plan-networks.ts'
import { assignedNetworks } from './replica-addresses.ts'

/** A container that is not a replica, and has or needs addresses. */
export type ExtraEndpoint = Omit<ContainerEndpoint, 'addresses'> & LeaseRequest

export type OneOffReservation = {
  /** `PROJECT/RECORD/NONCE`, where RECORD names the service that has the one-off's networks. */
  id: string
  /** The name of its container. */
  name: string
}

export const listOneOffEndpoints = (
  reservations: readonly OneOffReservation[],
  containers: readonly ContainerSummary[],
  assignments: HostAssignments,
): ExtraEndpoint[] => [
  ...reservations.flatMap((each) => toEndpoint(each, 'reserved', {}, assignments)),
  ...containers.flatMap((container) => {
    const { Names, Labels, State, NetworkSettings } = container
    const id = Labels[LABEL.reservation]
    if (id === undefined || isFinishedOneOff(container)) return []
    const name = Names[0]?.replace(/^\//, '') ?? ''
    const held = leasedAddresses(Labels, NetworkSettings.Networks)
    return toEndpoint({ id, name }, State === 'created' ? 'reserved' : 'ready', held, assignments)
  }),
]

/** As under Compose it gives up its addresses, or the runs without `--rm` would fill the subnet. */
export const isFinishedOneOff = (container: ContainerSummary): boolean =>
  LABEL.oneOff in container.Labels && !isAttached(container) && container.State !== 'created'

const toEndpoint = (
  { id, name }: OneOffReservation,
  state: ExtraEndpoint['state'],
  held: ContainerAddresses,
  assignments: HostAssignments,
): ExtraEndpoint[] => {
  const [project, service] = splitServiceKey(id)
  const spec = assignments[project]?.services[service]?.spec
  if (spec?.one_off_of === undefined) return []
  const { Hostname } = spec.container
  const usesAliases = spec.networking?.attachments.some(({ aliases }) => aliases.length > 0)
  return [
    {
      id,
      service: toServiceKey(project, service),
      names: [name, ...(Hostname ? [Hostname] : [])],
      oneOff: { usesAliases: usesAliases === true },
      state,
      networks: assignedNetworks({ project, service }, assignments),
      held,
    },
  ]
}

/** The keys of the one-off records that none of these endpoints uses. */
export const findUnusedRecords = (
  endpoints: readonly Pick<ExtraEndpoint, 'service'>[],
  assignments: HostAssignments,
): string[] =>
  Object.entries(assignments)
    .flatMap(([project, { services }]) =>
      Object.entries(services).flatMap(([name, { spec }]) =>
        spec.one_off_of === undefined ? [] : toServiceKey(project, name),
      ),
    )
    .filter((key) => !endpoints.some(({ service }) => service === key))
