import type { HostClient } from '../../../connect/api/host-client.ts'
import {
  connectOtherEngines,
  describeUnreachable,
  isHostReachable,
} from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { parseReplicaId } from '../../../lib/replica-key.ts'
import { isAnonymousVolume, LABEL } from '../../../runtime/labels.ts'
import { findLeftoverVolumes } from '../../../runtime/volumes/leftover-volumes.ts'
import { SHARED_DIR } from '../../../runtime/volumes/owned-volumes.ts'
import { removeVolumeIfFree } from '../../../runtime/volumes/remove-volume.ts'
import { hostBoundResources } from '../../../spec/service/service-spec.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { type RemovalDeps, removeServices } from '../../down/remove-services.ts'
import { forgetVolumes } from '../../volumes/forget-volumes.ts'
import type { Specs } from '../adjust-specs.ts'

/**
 * Makes the next containers of these services start with empty anonymous volumes. A service that
 * has some is removed first. As in Compose, the old volumes stay on the engine without an owner.
 */
export const disownAnonymousVolumes = async (
  project: string,
  specs: Specs,
  deps: RemovalDeps,
): Promise<void> => {
  const { host } = deps
  const renewed = await findRenewedServices(project, specs, host)
  if (renewed.length > 0) await removeServices(project, renewed, deps)
  await forgetVolumes(
    host,
    (volume) =>
      volume.number !== undefined &&
      volume.project === project &&
      Object.hasOwn(specs, volume.service),
  )
  for (const docker of [host.docker, ...(await connectOtherEngines(host))]) {
    for (const { child, marker } of findLeftoverVolumes(await docker.listVolumes()))
      if (selectService(child, project, specs).length > 0) await removeVolumeIfFree(docker, marker)
  }
}

/** Those of the services that have anonymous volumes. Throws CommandError if one cannot be renewed. */
export const findRenewedServices = async (
  project: string,
  specs: Specs,
  host: HostClient,
): Promise<string[]> => {
  const services = Object.keys(specs)
  const placement = await host.hosts()
  const { hosts, replicas } = placement
  const unreachable = hosts.find(
    (other) =>
      !isHostReachable(other) &&
      replicas.some(
        (replica) =>
          replica.host === other.id &&
          replica.project === project &&
          services.includes(replica.service),
      ),
  )
  if (unreachable)
    throw new CommandError(
      'conflict',
      `cannot renew the volumes on ${unreachable.name}: it ${describeUnreachable(unreachable)}`,
    )

  const engines = [host.docker, ...(await connectOtherEngines(host))]
  const containers = await Promise.all(
    engines.map((docker) => docker.listContainers({ all: true, labels: [LABEL.replica] })),
  )
  const owners = containers
    .flat()
    .filter(({ Mounts }) =>
      Mounts.some(
        ({ Name = '', Destination }) => isAnonymousVolume(Name) && Destination !== SHARED_DIR,
      ),
    )
    .flatMap(({ Labels }) => selectService(Labels[LABEL.replica], project, specs))
  assertPathsAreLocal(project, owners, specs, placement)
  return [...new Set(owners)]
}

const selectService = (replicaId: string | undefined, project: string, specs: Specs): string[] => {
  const slot = parseReplicaId(replicaId ?? '')
  return slot.project === project && Object.hasOwn(specs, slot.service) ? [slot.service] : []
}

/** A service that is removed and deployed again would use this host's paths, which lack its data. */
export const assertPathsAreLocal = (
  project: string,
  services: readonly string[],
  specs: Specs,
  { self, hosts, replicas }: Pick<PlacementView, 'self' | 'hosts' | 'replicas'>,
): void => {
  for (const [name, spec] of Object.entries(specs)) {
    const [resource] = hostBoundResources(spec)
    if (!services.includes(name) || resource === undefined) continue
    const hostIds = replicas
      .filter((replica) => replica.project === project && replica.service === name)
      .map(({ host }) => host)
    const home = hosts.find(({ id }) => hostIds.includes(id))
    if (!home || hostIds.includes(self)) continue
    throw new CommandError(
      'conflict',
      `cannot renew the volumes of ${name}: it uses the ${resource} of ${home.name}`,
      {
        hint: `run this command on ${home.name}`,
      },
    )
  }
}
