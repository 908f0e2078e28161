// The checks of volumes that exist before `up`. The host that takes the command may not be the one that has them.

import { describeLogin, requireCluster } from '../../../connect/clusters/cluster-store.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { findIf } from '../../../spec/compose/parse/context.ts'
import type { OperationContext } from '../../context.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import { keepsReleases } from '../../releases/read-releases.ts'
import { assertExternalsExist, throwIfAny } from '../checks.ts'

/** The engine would create an empty volume in the place of a missing one. Without `connection`, it is all there is. */
export const checkExternalVolumes = async (
  docker: Docker,
  project: ComposeProject,
  connection?: Promise<ClusterConnection>,
): Promise<void> => {
  if (!Object.values(project.volumes ?? {}).some(({ external }) => external)) return
  const [local, elsewhere = []] = await Promise.all([
    docker.listVolumes(),
    connection?.then(async (connected) =>
      (await locateVolumes(project, connected)).filter(
        ({ hosts, hasGlobalUser }) =>
          !hasGlobalUser && hosts.length > 0 && !hosts.includes(connected.cluster.self),
      ),
    ),
  ])
  assertExternalsExist(project, 'volumes', [
    ...local.map(({ Name }) => ({ name: Name })),
    ...elsewhere,
  ])
}

/**
 * Of several volumes with one name that the cluster has never used, `up` takes that of its own host.
 * In a remembered cluster that is an arbitrary host, so the user has to choose. Throws ConfigError.
 */
export const checkDuplicateVolumes = async (
  project: LoadedProject,
  connection: Promise<ClusterConnection>,
  { engine, env }: OperationContext,
): Promise<void> => {
  if (!engine.cluster) return
  const connected = await connection
  const { volumes: used = [] } = connected.cluster
  const isUsed = ({ name }: { name: string }): boolean => used.some((each) => each.name === name)
  if (listPlacedVolumes(project).every(isUsed)) return
  const { hosts: logins } = await requireCluster(engine.cluster.name, env)
  const findings = (await locateVolumes(project, connected)).flatMap(({ key, name, hosts }) => {
    const holders = connected.cluster.hosts.filter(({ id }) => hosts.includes(id))
    const lines = [
      `${name} is on ${holders.map((host) => host.name).join(' and ')}, so a service could start on outdated data`,
      'deploy once without -c, through the host that has the current data:',
      ...holders.map(
        (host) => `  ${host.name}: ${describeLogin(logins.find(({ id }) => id === host.id))}`,
      ),
    ]
    return findIf(holders.length > 1 && !isUsed({ name }), ['volumes', key], lines.join('\n'))
  })
  throwIfAny(project, findings)
}

/** The volumes that decide where their services run. A global service has one on each host. */
const listPlacedVolumes = ({ volumes = {}, services }: ComposeProject) =>
  Object.entries(volumes).flatMap(([key, { name }]) => {
    const users = Object.values(services).filter((service) =>
      service.volumes?.some(({ source }) => source === key),
    )
    const globals = users.filter(({ deploy }) => deploy?.mode === 'global')
    const hasGlobalUser = globals.length > 0
    return hasGlobalUser && globals.length === users.length ? [] : { key, name, hasGlobalUser }
  })

/** With the ids of the hosts among which the scheduler would choose. A node before 1.7.1 names none. */
const locateVolumes = async (project: ComposeProject, { host, cluster }: ClusterConnection) => {
  const preview = keepsReleases(cluster)
    ? await host.post(`/v1/projects/${project.name}/preview`, { services: {} })
    : undefined
  return listPlacedVolumes(project).map((volume) => ({
    ...volume,
    hosts: preview?.volume_hosts?.find(({ name }) => name === volume.name)?.hosts ?? [],
  }))
}
