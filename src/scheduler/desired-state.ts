import { isDeepStrictEqual } from 'node:util'
import type { Table } from '../cluster/store/table.ts'
import { SerfnodeError } from '../lib/errors.ts'
import type { ProjectSpec, ServiceSpec } from '../spec/service/service-spec.ts'
import { checkDataLoss } from './data-locality.ts'
import {
  type ClusterState,
  hostName,
  previousVersion,
  type ServiceRecord,
  splitServiceKey,
  type VersionVector,
} from './state.ts'
import type { ClusterView } from './view.ts'

/** In the codes of the HTTP API. */
export class SchedulerError extends SerfnodeError<'not-found' | 'conflict' | 'payload'> {}

type Wanted = Omit<ServiceRecord, 'wishes'>
type Known = Pick<ClusterView, 'self' | 'work' | 'slots'>

/** Writes what a person wants of services, by their names. */
const wish = (table: Table, self: string, all: readonly (readonly [string, Wanted])[]): void => {
  for (const [name, wanted] of all) {
    const { wishes = {} } = (table.get(`service/${name}`)?.value ?? {}) as {
      wishes?: VersionVector
    }
    table.put(`service/${name}`, {
      ...wanted,
      wishes: { ...wishes, [self]: (wishes[self] ?? 0) + 1 },
    })
  }
}

/** Services that are not named stay. Throws WishError, and then changes nothing. */
export const applyProject = (
  table: Table,
  known: Known,
  project: string,
  { services }: ProjectSpec,
): void => {
  const all = Object.entries(services).map(
    ([name, spec]) => [`${project}/${name}`, updated(`${project}/${name}`, spec, known)] as const,
  )
  checkPorts(new Map<string, Wanted>([...known.work.services, ...all]), project)
  wish(table, known.self, all)
}

/** A port is open on every host, so only one service of the cluster can have it. */
const checkPorts = (services: ReadonlyMap<string, Wanted>, project: string): void => {
  const owners = new Map<string, string>()
  for (const [name, { spec, isGoing }] of services) {
    for (const { published = '', address = '' } of isGoing ? [] : spec.ports) {
      const other = owners.get(`${address}:${published}`)
      owners.set(`${address}:${published}`, name)
      if (
        !other ||
        !/^[1-9]\d*$/.test(published) ||
        ![name, other].some((one) => splitServiceKey(one)[0] === project)
      )
        continue
      throw new SchedulerError(
        'conflict',
        `${name} and ${other} both want port ${published}; give one of them another, or add --remove-orphans if one is no longer in the file`,
      )
    }
  }
}

export const scaleServices = (
  table: Table,
  { self, work }: Known,
  project: string,
  replicas: Readonly<Record<string, number>>,
): void => {
  const all = Object.entries(replicas).map(
    ([name, count]) =>
      [`${project}/${name}`, withReplicaCount(`${project}/${name}`, count, work)] as const,
  )
  wish(table, self, all)
}

/** An update to the version before, if that is `version`, with as many replicas as there are. Throws WishError. */
export const rollbackService = (
  table: Table,
  known: Known,
  name: string,
  version?: string,
): void => {
  const kept = needService(name, known.work)
  const { spec, home } = previousVersion(kept) ?? {}
  if (!spec || !home) throw new SchedulerError('conflict', `${name} has no earlier version`)
  if (spec.version !== (version ?? spec.version))
    throw new SchedulerError('conflict', `${name} has changed meanwhile; look at it again`)
  const replicas = whyOne(spec) ? spec.replicas : kept.spec.replicas
  // Its paths are those of the host on which it was started then.
  const wanted = updated(name, { ...spec, replicas }, { ...known, self: home })
  checkPorts(
    new Map<string, Wanted>([...known.work.services, [name, wanted]]),
    splitServiceKey(name)[0],
  )
  wish(table, known.self, [
    [name, { ...wanted, isBack: true, ...(kept.inFile !== undefined && { inFile: kept.inFile }) }],
  ])
}

export const deleteServices = (
  table: Table,
  { self, work }: Known,
  project: string,
  only?: readonly string[],
): void => {
  const all = [...work.services].flatMap(([key, service]) => {
    const [of, name] = splitServiceKey(key)
    return of === project && (only?.includes(name) ?? true)
      ? [[key, { ...service, isGoing: true }] as const]
      : []
  })
  wish(table, self, all)
}

/** A service after `up`. Throws WishError. */
const updated = (name: string, given: ServiceSpec, known: Known): Wanted => {
  const kept = known.work.services.get(name)
  if (!kept || kept.isGoing) return { spec: given, home: known.self }
  const isScaled = kept.inFile === given.replicas && whyOne(given) === undefined
  const spec = isScaled ? { ...given, replicas: kept.spec.replicas } : given
  const same = {
    spec,
    home: homeOf(name, kept, given, known),
    ...(isScaled && { inFile: given.replicas }),
    ...(kept.previous && { previous: kept.previous }),
  }
  const why = checkDataLoss(name, same, known)
  if (why)
    throw new SchedulerError(
      'conflict',
      `${why}; to place it from scratch: serfnode down, then serfnode up`,
    )
  // An update of an update goes back to what ran well before both.
  const before = kept.isProven ? kept.spec : kept.before
  if (before?.version === spec.version) return { ...same, isProven: true }
  return { ...same, ...(before && { before, homeBefore: kept.homeBefore ?? kept.home }) }
}

/** Paths mean something on one host only: with those of another, a service would start on empty folders. */
const homeOf = (
  name: string,
  kept: ServiceRecord,
  { placement }: ServiceSpec,
  { self, work }: Known,
): string => {
  const { of_home, has_data } = kept.spec.placement
  if (kept.home === self || !work.hosts.has(kept.home)) return self
  const added = placement.of_home.find((one) => !of_home.includes(one))
  if (added === undefined) return kept.home
  if (!has_data) return self
  const there = hostName(work, kept.home)
  const why = `${name} has data and was started on ${there}, but the ${added} is on this host`
  throw new SchedulerError('conflict', `${why}; run serfnode up on ${there}`)
}

const whyOne = ({ placement, container_name, host }: ServiceSpec): string | undefined => {
  if (placement.is_global) return 'mode: global'
  if (container_name !== undefined) return 'a container_name'
  return host.PortBindings ? 'a UDP port' : undefined
}

const needService = (name: string, { services }: ClusterState): ServiceRecord => {
  const kept = services.get(name)
  if (!kept || kept.isGoing) throw new SchedulerError('not-found', `there is no service ${name}`)
  return kept
}

/** A service with another number of replicas. Throws WishError. */
export const withReplicaCount = (
  name: string,
  replicas: number,
  work: ClusterState,
): ServiceRecord => {
  const kept = needService(name, work)
  const why = whyOne(kept.spec)
  if (why && (replicas > 1 || kept.spec.placement.is_global)) {
    throw new SchedulerError('conflict', `${name} cannot be scaled, because it has ${why}`)
  }
  return { ...kept, spec: { ...kept.spec, replicas }, inFile: kept.inFile ?? kept.spec.replicas }
}

/** Services whose record has lost to another change that did not know of it. */
export const findLostEdits = (
  before: ClusterState,
  after: ClusterState,
): { name: string; text: string }[] =>
  [...after.services].flatMap(([name, next]) => {
    const lost = before.services.get(name)
    if (!lost || lost === next) return []
    const ahead = (a: VersionVector, b: VersionVector) =>
      Object.keys(a).find((id) => (a[id] ?? 0) > (b[id] ?? 0))
    const [loser, winner] = [ahead(lost.wishes, next.wishes), ahead(next.wishes, lost.wishes)]
    if (!loser || !winner || isDeepStrictEqual(lost.spec, next.spec)) return []
    const [a, b] = [hostName(after, loser), hostName(after, winner)]
    return {
      name,
      text: `${name} was changed on ${a} and on ${b} at once; the later change, on ${b}, is kept`,
    }
  })
