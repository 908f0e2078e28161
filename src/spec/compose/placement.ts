import type { PlacementConstraint, PlacementSpec } from '../service/service-spec.ts'
import {
  asEntries,
  asList,
  asNumber,
  asString,
  type ComposeValue,
  getPath,
  isMapping,
} from './compose-value.ts'
import type { ComposeProject } from './project.ts'

const CONSTRAINT =
  /^\s*(node\.(?:id|hostname|role|platform\.(?:os|arch))|(?:node|engine)\.labels\.[^\s=!]+)\s*(==|!=)\s*(\S.*?)\s*$/

/** Parses a Swarm placement constraint. Undefined if Swarm would not accept it either. */
export const parseConstraint = (text: string): PlacementConstraint | undefined => {
  const [, key, operator, value] = CONSTRAINT.exec(text) ?? []
  return key && value ? { key, is: operator === '==', value } : undefined
}

/** What a service does during a partition (`on_cut`). Its own setting overrides the project's. */
export const partitionPolicy = (
  project: ComposeProject,
  service: ComposeValue | undefined,
): string =>
  asString(getPath(service, 'x-serfnode.on_cut') ?? getPath(project['x-serfnode'], 'on_cut')) ||
  'both'

/**
 * Host paths that exist on every host and hold no data, so mounting them does not pin a service.
 */
const UNIVERSAL_PATHS = /^\/(etc\/(localtime|timezone)$|usr\/share\/zoneinfo)/

type PlacementInputs = {
  /** The Docker names of the service's named volumes. */
  volumes: readonly string[]
  /** Whether the image declares a volume that the service does not mount over. */
  imageHasData: boolean
  /**
   * Undefined if the image comes from a registry, which may have it for other architectures too.
   */
  arch: string | undefined
  networks: readonly string[]
  hasUdp: boolean
}

/** Collects what the scheduler needs to decide on which hosts the service `name` may run. */
export const toPlacement = (
  project: ComposeProject,
  name: string,
  inputs: PlacementInputs,
): PlacementSpec => {
  const service = project.services[name]
  const items = (key: string) => asList(getPath(service, key))
  const deployNumber = (key: string): number => asNumber(getPath(service, `deploy.${key}`) ?? 0)
  const mounts = items('volumes').filter(isMapping)
  const binds = mounts.filter(
    ({ type, source }) => type === 'bind' && !UNIVERSAL_PATHS.test(asString(source)),
  )
  const sharesVolumes = asEntries(project.services).some(([otherName, otherService]) =>
    asList(getPath(otherService, 'volumes_from')).some((reference) =>
      [otherName, asString(reference).split(':')[0]].includes(name),
    ),
  )
  const hasDevices = ['devices', 'gpus', 'deploy.resources.reservations.devices'].some(
    (key) => getPath(service, key) !== undefined,
  )
  const has_folder = binds.some(({ read_only }) => read_only !== true)
  const maxPerHost = deployNumber('placement.max_replicas_per_node')
  return {
    is_global: asString(getPath(service, 'deploy.mode')) === 'global',
    is_once: partitionPolicy(project, service) === 'majority',
    constraints: items('deploy.placement.constraints').flatMap(
      (constraint) => parseConstraint(asString(constraint)) ?? [],
    ),
    ...(maxPerHost > 0 && { most_per_host: maxPerHost }),
    memory: deployNumber('resources.reservations.memory'),
    cpus: deployNumber('resources.reservations.cpus'),
    ...(inputs.arch !== undefined && { arch: inputs.arch }),
    volumes: inputs.volumes,
    has_data: inputs.imageHasData || mounts.some(({ type }) => type === 'volume') || has_folder,
    has_folder,
    of_home: [
      ...binds.map(({ source }) => `path ${asString(source)}`),
      ...inputs.networks.map((network) => `network ${network}`),
      ...(asString(getPath(service, 'network_mode')) === 'host' ? ['network'] : []),
      ...(hasDevices ? ['device'] : []),
      ...(inputs.hasUdp ? ['UDP port'] : []),
      ...(sharesVolumes ? ['shared volume'] : []),
    ],
  }
}
