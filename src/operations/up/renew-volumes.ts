import type { HostClient } from '../../connect/api/host-client.ts'
import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import {
  connectOtherEngines,
  describeUnreachable,
  isHostReachable,
} from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { isAnonymousVolume, LABEL } from '../../runtime/labels.ts'
import { findLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import { SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import { removeVolumeIfFree } from '../../runtime/volumes/remove-volume.ts'
import { hostBoundResources, type Specs } from '../../spec/service/service-spec.ts'
import { type RemovalDeps, removeServices } from '../down/remove-services.ts'
import { forgetVolumes } from '../volumes/forget-volumes.ts'
import { refusal, type UpVerdict } from './guards/verdict.ts'
import type { ClusterRequest } from './request.ts'
import { isForced } from './specs.ts'

export type Renewal = {
  /** The services to which `--renew-anon-volumes` applies. */
  services: readonly string[]
  /** Those of them that have anonymous volumes, and so are removed first. */
  removed: readonly string[]
}

type RenewingUp = Pick<ClusterRequest, 'selected' | 'options' | 'cluster'> & {
  project: { name: string }
  specs: Specs
}

export const observeRenewal = async (
  { project, selected, options, cluster }: RenewingUp,
  client: HostClient,
): Promise<Renewal> => {
  if (!options.renewAnonVolumes || cluster.hosts.length === 0) return { services: [], removed: [] }
  const services = selected.filter((name) => isForced(name, options))
  const containers = await Promise.all(
    toHostEngines(client, cluster).map(({ docker }) =>
      docker.listContainers({ all: true, labels: [LABEL.replica] }),
    ),
  )
  const owners = containers
    .flat()
    .filter(({ Mounts }) =>
      Mounts.some(
        ({ Name = '', Destination }) => isAnonymousVolume(Name) && Destination !== SHARED_DIR,
      ),
    )
    .flatMap(({ Labels }) => selectService(Labels[LABEL.replica], project.name, services))
  return { services, removed: [...new Set(owners)] }
}

export const refuseImpossibleRenewal = ({
  project,
  specs,
  cluster: { self, hosts, replicas },
  renewal,
}: Pick<RenewingUp, 'project' | 'specs' | 'cluster'> & { renewal: Renewal }): UpVerdict[] =>
  renewal.services.flatMap((name) => {
    const own = replicas.filter((it) => it.project === project.name && it.service === name)
    const homes = hosts.filter(({ id }) => own.some(({ host }) => host === id))
    const away = homes.find((host) => !isHostReachable(host))
    if (away) {
      const message = `cannot renew the volumes on ${away.name}: it ${describeUnreachable(away)}`
      return refusal(new CommandError('conflict', message))
    }
    // A service that is removed and deployed again would use this host's paths, which lack its data.
    const [resource] =
      renewal.removed.includes(name) && specs[name] ? hostBoundResources(specs[name]) : []
    const [home] = homes
    if (!resource || !home || homes.some(({ id }) => id === self)) return []
    const message = `cannot renew the volumes of ${name}: it uses the ${resource} of ${home.name}`
    return refusal(
      new CommandError('conflict', message, { hint: `run this command on ${home.name}` }),
    )
  })

/**
 * Makes the next containers of these services start with empty anonymous volumes. As in Compose, the
 * old volumes stay on the engine without an owner.
 */
export const disownAnonymousVolumes = async (
  project: string,
  { services, removed }: Renewal,
  deps: RemovalDeps,
): Promise<void> => {
  const { host } = deps
  await removeServices(project, removed, deps)
  await forgetVolumes(
    host,
    (volume) =>
      volume.number !== undefined &&
      volume.project === project &&
      services.includes(volume.service),
  )
  for (const docker of [host.docker, ...(await connectOtherEngines(host))]) {
    for (const { child, marker } of findLeftoverVolumes(await docker.listVolumes()))
      if (selectService(child, project, services).length > 0)
        await removeVolumeIfFree(docker, marker)
  }
}

const selectService = (
  replicaId: string | undefined,
  project: string,
  services: readonly string[],
): string[] => {
  const slot = parseReplicaId(replicaId ?? '')
  return slot.project === project && services.includes(slot.service) ? [slot.service] : []
}
