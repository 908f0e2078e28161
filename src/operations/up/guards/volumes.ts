// The checks of volumes that exist before `up`. The host that takes the command may not be the one that has them.

import { isDeepStrictEqual } from 'node:util'
import type { UpPreview } from '../../../connect/api/routes.ts'
import { describeLogin, type RememberedHost } from '../../../connect/clusters/cluster-store.ts'
import type { DockerVolume } from '../../../drivers/docker/api/volumes.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import { findIf } from '../../../spec/compose/parse/context.ts'
import { type FolderConversion, toConvertStep } from '../../../spec/service/folder-conversion.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import type { ClusterRequest } from '../request.ts'
import { type HostNames, nameHost, refuseMissingExternals } from '../request.ts'
import { refusal, refuseFindings, type UpVerdict, warning } from './verdict.ts'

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

// The engine mounts a volume that exists as it is, whatever driver, options and labels the file has now.

type ExistingVolume = Pick<DockerVolume, 'Name' | 'Driver' | 'Options'> &
  Partial<Pick<DockerVolume, 'Labels'>>

/** Checks this engine only. */
export const warnOfChangedVolumes = ({
  narrowed,
  cluster,
  volumes,
}: {
  narrowed: ComposeProject
  cluster: HostNames
  volumes: { local: readonly ExistingVolume[] }
}): UpVerdict[] =>
  findChangedVolumes(narrowed, volumes.local).map((name) => {
    const hint = `undo that change to keep its data; applying it means to take ${narrowed.name} down and delete that data on ${nameHost(cluster)} with: docker volume rm ${name}`
    return warning(`volume ${name} keeps its old driver, driver_opts and labels; ${hint}`)
  })

/** A plugin's driver is reported with a tag. */
export const findChangedVolumes = (
  project: ComposeProject,
  existing: readonly ExistingVolume[],
): string[] =>
  configuredVolumes(project).flatMap(({ name, driver, driver_opts, labels = {} }) => {
    const volume = existing.find(({ Name }) => Name === name)
    if (!volume) return []
    if (Object.entries(labels).some(([key, value]) => volume.Labels?.[key] !== value)) return name
    if (!driver && !driver_opts) return []
    const hasDriver = [driver ?? 'local', `${driver}:latest`].includes(volume.Driver)
    return hasDriver && isDeepStrictEqual({ ...volume.Options }, { ...driver_opts }) ? [] : name
  })

export const configuredVolumes = ({ volumes = {} }: ComposeProject) =>
  Object.values(volumes).filter(
    ({ external, driver, driver_opts, labels }) => !external && (driver || driver_opts || labels),
  )

// Until the first `up` with its volume, only Serfnode's own containers are kept from a converted folder.

export type StaleVolume = { conversion: FolderConversion; reason: string }

export const observeStaleVolumes = async (
  specs: Specs,
  { host, cluster }: ClusterConnection,
): Promise<StaleVolume[]> => {
  const mounted = Object.values(specs).flatMap(({ placement }) => placement.volumes)
  const stale: StaleVolume[] = []
  for (const conversion of cluster.custody?.conversions ?? []) {
    if (!mounted.includes(conversion.volume)) continue
    const { explainStaleness } = await import('../../volumes/convert/stale-volumes.ts')
    const reason = await explainStaleness({ local: host, placement: cluster }, conversion)
    if (reason) stale.push({ conversion, reason })
  }
  return stale
}

export const refuseStaleVolumes = (up: { staleVolumes: readonly StaleVolume[] }): UpVerdict[] =>
  up.staleVolumes.map(({ conversion, reason }) => {
    const hint = [toConvertStep('copy the folder again', conversion)]
    return refusal(new CommandError('conflict', reason, { hint }))
  })
