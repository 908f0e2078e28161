// Converts the keys of a Compose service that do not depend on how it is connected. `version` hashes
// everything that goes into a container, so any change to those fields recreates users' containers.

import { stableHash } from '../../lib/hash.ts'
import { isCopyUseless } from '../container/file-targets.ts'
import { toEngineConfig } from '../keys/table.ts'
import { hooksFingerprint } from '../service/hooks.ts'
import type { ImageIdentity } from '../service/image-identity.ts'
import {
  type ReplicaFile,
  SERVICE_NAME_PATTERN,
  type ServiceSpec,
} from '../service/service-spec.ts'
import type { TemplateSettings } from '../types.ts'
import { toDependencies, withJobSettings } from './dependencies.ts'
import { type HookImages, toServiceHooks } from './hooks.ts'
import { withMembers } from './members.ts'
import type { ComposeMount, ComposePort, ComposeProject, ComposeService } from './model.ts'
import { toMounts } from './mounts.ts'
import { tcpPorts, toPortBindings } from './networks/ports.ts'
import { hasData, imageHasData, partitionPolicy, replicaCount, toPlacement } from './placement.ts'
import { withPolicies } from './policies.ts'
import { isSharedMount, listReplicatedMounts } from './replicated-volumes.ts'
import { isServer, toRestartPolicy, withUnhealthyRestarts } from './restart-policy.ts'
import { toStandbyPolicy } from './standby.ts'
import { toVersionedForm } from './versioned-form.ts'

/** What the engine reports about a service's image. */
export type ServiceImageInfo = {
  id: string
  mark: string
  /** Absent if the image does not come from a registry. */
  digest?: string
  arch: string
  /** The platform that the user chose. Its `arch` differs only if the name holds several platforms. */
  platform?: { name: string; arch: string }
  /** The cluster has hosts of an architecture for which the image does not exist. */
  excludesSomeHosts?: boolean
  /** The names of the variables that the image sets. */
  variables?: readonly string[]
  /** The paths that the image declares as volumes. */
  volumes: readonly string[]
  /** The ports that the image exposes, such as `80/tcp`. */
  ports: readonly string[]
}

/** What the file only refers to. */
export type ServiceInputs = {
  image: ServiceImageInfo
  files: readonly ReplicaFile[]
  templates?: readonly TemplateSettings[]
  hookImages?: HookImages
}

/** What follows from the way in which a service is connected. */
type Connection = {
  /** The ports that Docker publishes. */
  enginePorts: readonly ComposePort[]
  /** Docker's links, each `CONTAINER:ALIAS`. */
  engineLinks?: readonly string[]
  networks: ServiceSpec['networks']
  /** What it uses of its home, such as `network lan`. */
  resources: readonly string[]
  /** Two containers of one replica would need the same address, port or namespace. */
  isExclusive: boolean
  /** Counts towards the version. */
  fingerprint?: unknown
}

export const assembleSpec = (
  project: ComposeProject,
  name: string,
  service: ComposeService,
  { image, files, templates = [], hookImages = new Map() }: ServiceInputs,
  connection: Connection,
): ServiceSpec => {
  const toFields = (form: ComposeService) =>
    toContainerFields(project, name, form, files, connection)
  const body = toFields(service)
  const versioned = toFields(toVersionedForm(service, image.variables ?? []))
  const { arch } = image.platform ?? image
  const hooks = toServiceHooks(service, hookImages)
  const replicated = listReplicatedMounts(project, service)
  const extensions = {
    ...(templates.length > 0 && { templates }),
    ...(service['x-serfnode']?.api && { uses_api: true }),
    ...(replicated.length > 0 && { replicated }),
  }
  // An extra that does not apply leaves the version as earlier releases computed it.
  const versionedExtras = [
    ...(arch === image.arch ? [] : [arch]),
    ...(hooks ? [hooksFingerprint(hooks)] : []),
    ...(files.some(({ path }) => isCopyUseless(body.host, path)) ? ['file mounts'] : []),
    ...(connection.fingerprint ? [connection.fingerprint] : []),
    ...Object.entries(extensions),
    ...(service['x-serfnode']?.members ? ['members'] : []),
  ]
  const standby = toStandbyPolicy(project, service)
  const spec = withJobSettings(project, name, {
    ...body,
    ...(hooks && { hooks }),
    ...extensions,
    ...(standby && { standby }),
    ...(service.deploy?.update_config?.failure_action === 'rollback' && { rolls_back: true }),
    ...toIdentityFields(image),
    version: stableHash([versioned, image.mark, ...versionedExtras]),
    placement: toPlacement(project, name, {
      arch: isSingleArch(image) ? arch : undefined,
      constrainsArch: image.excludesSomeHosts === true,
      imageVolumes: image.volumes,
      networkResources: connection.resources,
    }),
    replicas: replicaCount(service),
    listens: tcpPorts(Object.keys(body.container.ExposedPorts ?? {})),
    exposes: tcpPorts(image.ports),
    has_udp: false,
    ports: [],
    aliases: findAliases(project, name).filter((alias) => SERVICE_NAME_PATTERN.test(alias)),
    needs: toDependencies(service),
    restart: toRestartPolicy(service, isServer(project, name, image.ports)),
    in_place: connection.isExclusive || mustStopFirst(project, service, image),
  })
  return withUnhealthyRestarts(project, name, withPolicies(service, withMembers(service, spec)))
}

export const toIdentityFields = (image: ServiceImageInfo): Omit<ImageIdentity, 'image'> => ({
  image_id: image.id,
  image_mark: image.mark,
  ...(image.digest !== undefined && { image_digest: image.digest }),
  ...(image.platform && { image_platform: image.platform.name }),
  image_arch: image.arch,
})

const isSingleArch = ({ digest, platform, excludesSomeHosts }: ServiceImageInfo): boolean =>
  digest === undefined || platform !== undefined || excludesSomeHosts === true

/** The service has data, and never two containers for one replica. */
export const holdsData = (
  project: ComposeProject,
  service: ComposeService,
  image: ServiceImageInfo,
): boolean => hasData(project, service, image.volumes) && mustStopFirst(project, service, image)

const mustStopFirst = (
  project: ComposeProject,
  service: ComposeService,
  image: ServiceImageInfo,
): boolean =>
  imageHasData(service, image.volumes) ||
  partitionPolicy(project, service) === 'majority' ||
  (service.volumes ?? []).some((mount) => mayWrite(mount) && !isSharedMount(project, mount)) ||
  service.volumes_from !== undefined ||
  service.deploy?.update_config?.order === 'stop-first'

/** Two containers that write to the same mount at once may corrupt it. */
const mayWrite = ({ type, read_only }: ComposeMount): boolean =>
  (type === 'bind' || type === 'volume') && !read_only

/** The fields of a spec that go into its containers. */
const toContainerFields = (
  project: ComposeProject,
  name: string,
  service: ComposeService,
  files: readonly ReplicaFile[],
  { enginePorts, engineLinks = [], networks }: Connection,
): Pick<ServiceSpec, 'image' | 'container' | 'host' | 'container_name' | 'files' | 'networks'> => {
  const { image = `${project.name}-${name}`, container_name } = service
  const { config, host } = toEngineConfig(service)
  return {
    image,
    container: { ...config, Image: image },
    host: {
      ...host,
      ...toMounts(project, service),
      ...(enginePorts.length > 0 && { PortBindings: toPortBindings(enginePorts) }),
      ...(engineLinks.length > 0 && { Links: [...engineLinks] }),
    },
    ...(container_name && { container_name }),
    files,
    networks,
  }
}

/** Other names of a service, from its `networks` and from the `links` of other services. */
export const findAliases = ({ services }: ComposeProject, name: string): string[] => {
  const networkAliases = Object.values(services[name]?.networks ?? {}).flatMap(
    (options) => options?.aliases ?? [],
  )
  const linkAliases = Object.values(services).flatMap(({ links = [] }) =>
    links.flatMap((link) => {
      const [target, alias] = link.split(':')
      return target === name && alias ? [alias] : []
    }),
  )
  return [...new Set([...networkAliases, ...linkAliases])].filter((alias) => alias !== name)
}
