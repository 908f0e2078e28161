import type { Constraint, Placement } from '../replicas/spec.ts'
import { numberOf } from './engine-words.ts'
import type { Project } from './project.ts'
import { below, entriesOf, isBranch, itemsOf, type Tree, textOf } from './tree.ts'

const CONSTRAINT =
  /^\s*(node\.(?:id|hostname|role|platform\.(?:os|arch))|(?:node|engine)\.labels\.[^\s=!]+)\s*(==|!=)\s*(\S.*?)\s*$/

/** Undefined: it is none that Swarm knows. */
export const readConstraint = (text: string): Constraint | undefined => {
  const [, key, sign, value] = CONSTRAINT.exec(text) ?? []
  return key && value ? { key, is: sign === '==', value } : undefined
}

/** What a service is to do on a cut; its own word comes before that of the project. */
export const onCut = (project: Project, service: Tree | undefined): string =>
  textOf(below(service, 'x-serfnode.on_cut') ?? below(project['x-serfnode'], 'on_cut')) || 'both'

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
export const placementOf = (project: Project, name: string, facts: Facts): Placement => {
  const service = project.services[name]
  const items = (key: string) => itemsOf(below(service, key))
  const amount = (key: string): number => numberOf(below(service, `deploy.${key}`) ?? 0)
  const mounts = items('volumes').filter(isBranch)
  const binds = mounts.filter(
    ({ type, source }) => type === 'bind' && !EVERYWHERE.test(textOf(source)),
  )
  const sharesVolumes = entriesOf(project.services).some(([other, one]) =>
    itemsOf(below(one, 'volumes_from')).some((from) =>
      [other, textOf(from).split(':')[0]].includes(name),
    ),
  )
  const hasDevices = ['devices', 'gpus', 'deploy.resources.reservations.devices'].some(
    (key) => below(service, key) !== undefined,
  )
  const has_folder = binds.some(({ read_only }) => read_only !== true)
  const most = amount('placement.max_replicas_per_node')
  return {
    is_global: textOf(below(service, 'deploy.mode')) === 'global',
    is_once: onCut(project, service) === 'majority',
    constraints: items('deploy.placement.constraints').flatMap(
      (one) => readConstraint(textOf(one)) ?? [],
    ),
    ...(most > 0 && { most_per_host: most }),
    memory: amount('resources.reservations.memory'),
    cpus: amount('resources.reservations.cpus'),
    ...(facts.arch !== undefined && { arch: facts.arch }),
    volumes: facts.volumes,
    has_data: facts.imageHasData || mounts.some(({ type }) => type === 'volume') || has_folder,
    has_folder,
    of_home: [
      ...binds.map(({ source }) => `path ${textOf(source)}`),
      ...facts.networks.map((network) => `network ${network}`),
      ...(textOf(below(service, 'network_mode')) === 'host' ? ['network'] : []),
      ...(hasDevices ? ['device'] : []),
      ...(facts.hasUdp ? ['UDP port'] : []),
      ...(sharesVolumes ? ['shared volume'] : []),
    ],
  }
}
