// The checks of volumes that exist before `up`. The host that takes the command may not be the one that has them.

import { describeLogin, type RememberedHost } from '../../../connect/clusters/cluster-store.ts'
import type { DockerVolume } from '../../../drivers/docker/api/volumes.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { findIf } from '../../../spec/compose/parse/context.ts'
import { nameHost, refuseMissingExternals } from '../checks.ts'
import type { UpPreview } from '../observe/read-preview.ts'
import type { ClusterRequest } from '../observe/request.ts'
import { refuseFindings, type UpVerdict } from '../plan/verdict.ts'
import { configuredVolumes } from './changed-volumes.ts'

/** Each list is empty unless a rule needs it. */
export type VolumeFacts = {
  local: readonly DockerVolume[]
  /** With the ids of the hosts among which the scheduler would choose. */
  placed: readonly { key: string; name: string; hasGlobalUser: boolean; hosts: readonly string[] }[]
}

type VolumeRequest = Pick<ClusterRequest, 'narrowed' | 'cluster'> & {
  logins: readonly RememberedHost[] | undefined
}

export const observeVolumes = async (
  { narrowed, cluster, logins }: VolumeRequest,
  docker: Docker,
  readStored: () => Promise<UpPreview | undefined>,
): Promise<VolumeFacts> => {
  const placed = listPlacedVolumes(narrowed)
  const hasExternal = Object.values(narrowed.volumes ?? {}).some(({ external }) => external)
  const mayBeDuplicate = logins && !placed.every(({ name }) => isUsed(name, cluster))
  const [local, stored] = await Promise.all([
    hasExternal || configuredVolumes(narrowed).length > 0 ? docker.listVolumes() : [],
    hasExternal || mayBeDuplicate ? readStored() : undefined,
  ])
  const hostsOf = (volume: string) => stored?.volume_hosts?.find(({ name }) => name === volume)
  return { local, placed: placed.map((it) => ({ ...it, hosts: hostsOf(it.name)?.hosts ?? [] })) }
}

/** The engine would create an empty volume in the place of a missing external one. */
export const refuseMissingVolumes = ({
  narrowed,
  cluster,
  volumes,
}: VolumeRequest & { volumes: VolumeFacts }): UpVerdict[] => {
  const existing = [
    ...volumes.local.map(({ Name }) => ({ name: Name })),
    ...volumes.placed.filter(
      ({ hosts, hasGlobalUser }) =>
        !hasGlobalUser && hosts.length > 0 && !hosts.includes(cluster.self),
    ),
  ]
  return refuseMissingExternals(narrowed, 'volumes', existing, (key) =>
    nameHost(cluster, findHostOfOtherData(narrowed, key, cluster)),
  )
}

/** Where the services that mount a volume have data already. On any other host, it would split their data. */
const findHostOfOtherData = (
  project: ComposeProject,
  key: string,
  { volumes = [] }: VolumeRequest['cluster'],
): string | undefined => {
  const users = listUsers(project.services, key)
  const mounted = users.flatMap(([, { volumes = [] }]) =>
    volumes.map(({ source = '' }) => project.volumes?.[source]?.name),
  )
  return volumes.find(({ name, project: owner, service, number }) =>
    number === undefined
      ? mounted.includes(name)
      : owner === project.name && users.some(([user]) => user === service),
  )?.host
}

/**
 * Of several volumes with one name that the cluster has never used, `up` takes that of its own host.
 * In a remembered cluster that is an arbitrary host, so the user has to choose.
 */
export const refuseDuplicateVolumes = ({
  narrowed,
  cluster,
  logins,
  volumes,
}: VolumeRequest & { volumes: VolumeFacts }): UpVerdict[] => {
  if (!logins) return []
  const findings = volumes.placed.flatMap(({ key, name, hosts }) => {
    const holders = cluster.hosts.filter(({ id }) => hosts.includes(id))
    const lines = [
      `${name} is on ${holders.map((host) => host.name).join(' and ')}, so a service could start on outdated data`,
      'deploy once without -c, through the host that has the current data:',
      ...holders.map(
        (host) => `  ${host.name}: ${describeLogin(logins.find(({ id }) => id === host.id))}`,
      ),
    ]
    return findIf(holders.length > 1 && !isUsed(name, cluster), ['volumes', key], lines.join('\n'))
  })
  return refuseFindings(narrowed, findings)
}

/** The services that mount the volume with that key, each with its name. */
const listUsers = (services: ComposeProject['services'], key: string) =>
  Object.entries(services).filter(([, { volumes }]) =>
    volumes?.some(({ source }) => source === key),
  )

const isUsed = (volume: string, { volumes = [] }: VolumeRequest['cluster']): boolean =>
  volumes.some(({ name }) => name === volume)

/** The volumes that decide where their services run. A global service has one on each host. */
const listPlacedVolumes = ({ volumes = {}, services }: ComposeProject) =>
  Object.entries(volumes).flatMap(([key, { name }]) => {
    const users = listUsers(services, key)
    const globals = users.filter(([, { deploy }]) => deploy?.mode === 'global')
    const hasGlobalUser = globals.length > 0
    return hasGlobalUser && globals.length === users.length ? [] : { key, name, hasGlobalUser }
  })
