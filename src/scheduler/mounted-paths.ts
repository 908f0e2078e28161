// What the paths that a service mounts mean for its placement and its version.
import { isDeepStrictEqual } from 'node:util'
import { stableHash } from '../lib/hash.ts'
import { copiesUsedOn } from '../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'
import { selectsHosts } from '../spec/versions/capabilities.ts'
import { type ClusterState, hostName } from './state.ts'

/** Why a host would give the service an empty stand-in, worded to follow the host's name. */
export const checkPaths = (
  { paths = [], placement }: ServiceSpec,
  hostId: string,
  state: ClusterState,
): string | undefined => {
  // A host that has joined since `up` may have an absolute path. If not, its engine refuses the mount.
  const missing = paths.find(({ path, hosts, lacking }) =>
    lacking && path !== undefined && !placement.is_global
      ? !hosts.includes(hostId)
      : lacking?.includes(hostId),
  )
  if (!missing) return undefined
  const holders = missing.hosts.map((id) => hostName(state, id)).join(' and ')
  const step = missing.path === undefined ? 'copy or create it' : 'copy it'
  return `lacks ${missing.source}, which is on ${holders} (stop what writes to it, ${step} there, and repeat up)`
}

/** The host on which the project keeps a path of the service. */
export const findPathHome = ({ paths = [] }: ServiceSpec, state: ClusterState) =>
  paths.find(({ home }) => home !== undefined && state.hosts.has(home))?.home

/**
 * The hosts on which replicas see edits of project files at once. They run elsewhere only if they
 * must, or if the Compose file places them.
 */
export const listOriginHosts = (spec: ServiceSpec): readonly string[] => {
  const [first, ...others] = (spec.paths ?? []).filter(({ copy, hosts }) => copy && hosts[0])
  if (!first || selectsHosts(spec)) return []
  return first.hosts.filter((id) => others.every(({ hosts }) => hosts.includes(id)))
}

/**
 * An edit of a file that replicas mount directly leaves the version as it is. If a replica on one
 * of `hostIds` has or gets a copy, the change needs a version of its own.
 */
export const withChangedCopies = (
  next: ServiceSpec,
  running: readonly (ServiceSpec | undefined)[],
  hostIds: readonly string[],
): ServiceSpec => {
  const current = running.find((spec) => spec?.version === next.version)
  const copiesOf = (spec: ServiceSpec) =>
    hostIds.map((id) => copiesUsedOn(spec, id).map(({ source, copy }) => [source, copy]))
  if (!current || isDeepStrictEqual(copiesOf(current), copiesOf(next))) return next
  const version = stableHash([next.version, copiesOf(next)])
  return { ...next, version, config_hash: next.config_hash ?? next.version }
}
