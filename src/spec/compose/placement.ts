import type { PlacementConstraint, PlacementSpec } from '../service/service-spec.ts'
import {
  asEntries,
  asList,
  asString,
  type ComposeValue,
  getPath,
  isMapping,
} from './compose-value.ts'
import type { ComposeProject } from './project.ts'
import { asNumber } from './service-keys.ts'

const CONSTRAINT =
  /^\s*(node\.(?:id|hostname|role|platform\.(?:os|arch))|(?:node|engine)\.labels\.[^\s=!]+)\s*(==|!=)\s*(\S.*?)\s*$/

/** Undefined: it is none that Swarm knows. */
export const parseConstraint = (text: string): PlacementConstraint | undefined => {
  const [, key, sign, value] = CONSTRAINT.exec(text) ?? []
  return key && value ? { key, is: sign === '==', value } : undefined
}

/** What a service is to do on a cut; its own word comes before that of the project. */
export const partitionPolicy = (
  project: ComposeProject,
  service: ComposeValue | undefined,
): string =>
  asString(getPath(service, 'x-serfnode.on_cut') ?? getPath(project['x-serfnode'], 'on_cut')) ||
  'both'

/** The same on every host, and no data. */
const EVERYWHERE = /^\/(etc\/(localtime|timezone)$|usr\/share\/zoneinfo)/

type Facts = {
  /** The engine's names of its named volumes. */
  volumes: readonly string[]
  /** Its image asks for a volume. */
  imageHasData: boolean
  /** Absent: a registry has the image, perhaps for other processors too. */
  arch: string | undefined
  networks: readonly string[]
  hasUdp: boolean
}

/** What decides on which hosts the service `name` may run. */
export const toPlacement = (project: ComposeProject, name: string, facts: Facts): PlacementSpec => {
  const service = project.services[name]
  const items = (key: string) => asList(getPath(service, key))
  const amount = (key: string): number => asNumber(getPath(service, `deploy.${key}`) ?? 0)
  const mounts = items('volumes').filter(isMapping)
  const binds = mounts.filter(
    ({ type, source }) => type === 'bind' && !EVERYWHERE.test(asString(source)),
  )
  const sharesVolumes = asEntries(project.services).some(([other, one]) =>
    asList(getPath(one, 'volumes_from')).some((from) =>
      [other, asString(from).split(':')[0]].includes(name),
    ),
  )
  const hasDevices = ['devices', 'gpus', 'deploy.resources.reservations.devices'].some(
    (key) => getPath(service, key) !== undefined,
  )
  const has_folder = binds.some(({ read_only }) => read_only !== true)
  const most = amount('placement.max_replicas_per_node')
  return {
    is_global: asString(getPath(service, 'deploy.mode')) === 'global',
    is_once: partitionPolicy(project, service) === 'majority',
    constraints: items('deploy.placement.constraints').flatMap(
      (one) => parseConstraint(asString(one)) ?? [],
    ),
    ...(most > 0 && { most_per_host: most }),
    memory: amount('resources.reservations.memory'),
    cpus: amount('resources.reservations.cpus'),
    ...(facts.arch !== undefined && { arch: facts.arch }),
    volumes: facts.volumes,
    has_data: facts.imageHasData || mounts.some(({ type }) => type === 'volume') || has_folder,
    has_folder,
    of_home: [
      ...binds.map(({ source }) => `path ${asString(source)}`),
      ...facts.networks.map((network) => `network ${network}`),
      ...(asString(getPath(service, 'network_mode')) === 'host' ? ['network'] : []),
      ...(hasDevices ? ['device'] : []),
      ...(facts.hasUdp ? ['UDP port'] : []),
      ...(sharesVolumes ? ['shared volume'] : []),
    ],
  }
}
