import type { ContainerSummary } from '../../drivers/docker/client.ts'
import type { ProjectMount } from '../../spec/compose/project-paths.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { isOneOff, serviceOf } from '../take-over/compose-containers.ts'
import type { DeployedMount } from './path-facts.ts'

type Deployment = {
  services: readonly Pick<ServiceView, 'name' | 'mounts'>[]
  /** The project's containers on this host. They stand in for Docker Compose, and for specs that have no record of their mounts. */
  containers: readonly Pick<ContainerSummary, 'Labels' | 'Mounts'>[]
  cluster: Pick<PlacementView, 'self'> & { hosts: readonly { id: string }[] }
}

/** What the project mounts now. A mount whose relative path was not recorded is recognised by its target and its name. */
export const listDeployedMounts = (
  mounts: readonly ProjectMount[],
  { services, containers, cluster }: Deployment,
): DeployedMount[] => {
  const recorded = services.flatMap(({ name, mounts = [] }) =>
    mounts.map((mount) => ({ ...mount, service: name })),
  )
  const observed = containers.flatMap(({ Labels, Mounts }) => {
    const service = serviceOf({ Labels })
    if (isOneOff({ Labels }) || recorded.some((each) => each.service === service)) return []
    return Mounts.filter(({ Type }) => Type === 'bind').map(
      ({ Source: source = '', Destination: target }): DeployedMount => ({
        service,
        source,
        target,
        hosts: [cluster.self],
      }),
    )
  })
  return [...recorded, ...observed].map((deployed) => ({
    ...deployed,
    path: deployed.path ?? mounts.find((mount) => isSameMount(mount, deployed))?.path,
    hosts: deployed.hosts.filter((id) => cluster.hosts.some((host) => host.id === id)),
  }))
}

const isSameMount = (
  { service, target, path = '' }: ProjectMount,
  deployed: DeployedMount,
): boolean =>
  service === deployed.service &&
  target === deployed.target &&
  deployed.source.endsWith(`/${path}`.replace(/^(\/\.\.?(?=\/|$))+/, ''))
