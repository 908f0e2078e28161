import { isAnonymousVolume, LABEL } from '../../../runtime/labels.ts'
import { parseReplicaId } from '../../../runtime/replicas/rollout.ts'
import { findLeftoverVolumes } from '../../../runtime/volumes/leftover-volumes.ts'
import { SHARED_DIR } from '../../../runtime/volumes/owned-volumes.ts'
import { removeVolumeIfFree } from '../../../runtime/volumes/remove-volume.ts'
import { CliError } from '../../cli-error.ts'
import { connectOtherEngines, isHostReachable } from '../../hosts/engines.ts'
import { type RemovalDeps, removeServices } from '../down/remove-services.ts'

/**
 * Makes the next containers of these services start with empty anonymous volumes. A service that
 * has some is removed first. As in Compose, the old volumes stay on the engine without an owner.
 */
export const disownAnonymousVolumes = async (
  project: string,
  services: readonly string[],
  deps: RemovalDeps,
): Promise<void> => {
  const { host } = deps
  const selectedService = (replicaId = ''): string[] => {
    const slot = parseReplicaId(replicaId)
    return slot.project === project && services.includes(slot.service) ? [slot.service] : []
  }
  const { hosts, replicas } = await host.hosts()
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
    throw new CliError(
      'conflict',
      `cannot renew the volumes on ${unreachable.name}: it is unreachable`,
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
    .flatMap(({ Labels }) => selectedService(Labels[LABEL.replica]))
  if (owners.length > 0) await removeServices(project, [...new Set(owners)], deps)
  for (const docker of engines) {
    for (const { child, marker } of findLeftoverVolumes(await docker.listVolumes()))
      if (selectedService(child).length > 0) await removeVolumeIfFree(docker, marker)
  }
}
