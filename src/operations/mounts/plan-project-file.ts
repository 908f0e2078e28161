// Decides on which hosts a read-only path of the project is mounted itself, and what the others get.
import {
  COPY_LIMITS,
  EMPTY_FOLDER_HASH,
  type PathScan,
} from '../../runtime/mounts/probe/scan-path.ts'
import {
  type DeployedMount,
  listHolders,
  type MountPlan,
  managedSource,
  nameHosts,
  type PathFacts,
  type PlacedMount,
  scanHere,
  scanOn,
  unique,
} from './path-facts.ts'
import { planHostPath } from './plan-host-path.ts'

/** The hosts that have the real files at `source`. */
type Origin = { source: string; hosts: readonly string[] }

const TOO_LARGE = `has more than ${COPY_LIMITS.bytes / 1e6} MB or ${COPY_LIMITS.files / 1000},000 files`

/** Where the hosts may have it. A path of an earlier deployment counts only if this checkout cannot supply it. */
export const listFileSources = ({ source, path = '' }: PlacedMount, facts: PathFacts): string[] => {
  const local = scanHere(facts, source)
  if (local.hasContent && (facts.isOnHost || local.hash)) return [source]
  const deployed = facts.deployed.filter((each) => each.path === path && each.hosts.length > 0)
  const managed = facts.isOnHost ? [] : [managedSource(facts.project, path)]
  return unique([source, ...deployed.map((each) => each.source), ...managed])
}

export const planProjectFile = (mount: PlacedMount, facts: PathFacts): MountPlan => {
  const deployed = facts.deployed.filter(({ path }) => path === mount.path)
  const origin = listFileSources(mount, facts)
    .map((source) => findOrigin(mount, source, facts))
    .find(({ hosts }) => hosts.length > 0)
  if (origin) return planFromHost(mount, origin, deployed, facts)
  const local = scanHere(facts, mount.source)
  const kept = deployed.find(({ copy }) => copy && copy !== EMPTY_FOLDER_HASH)
  if (local.type === 'missing' && kept) {
    const { source, path, copy } = kept
    const warning = `${path} does not exist here, so the deployed copy stays; to deploy an empty folder, create one`
    return { mount, result: { source, path, copy, hosts: [] }, warning }
  }
  if (local.type === 'missing' && !mount.mayCreate) return planHostPath(mount, facts)
  if (!facts.isOnHost) return planFromLaptop(mount, deployed, facts)
  return planFromHost(mount, { source: mount.source, hosts: [facts.self] }, deployed, facts)
}

/** Replicas keep the files that they have, even if another host has a checkout at the same path. */
const findOrigin = ({ selectsHosts }: PlacedMount, source: string, facts: PathFacts): Origin => {
  const holders = listHolders(facts, source)
  const users = unique(facts.deployed.flatMap((each) => (each.source === source ? each.hosts : [])))
  const [present, absent] = [
    users.filter((id) => holders.includes(id)),
    users.filter((id) => !facts.hosts.has(id)),
  ]
  if (selectsHosts) return { source, hosts: unique([...holders, ...absent]) }
  const [first] =
    present.length > 0 ? present : holders.includes(facts.self) ? holders : [...absent, ...holders]
  return { source, hosts: first === undefined ? [] : [first] }
}

const planFromHost = (
  mount: PlacedMount,
  { source, hosts }: Origin,
  deployed: readonly DeployedMount[],
  facts: PathFacts,
): MountPlan => {
  const { path } = mount
  const [hostId = facts.self] = hosts
  const [scan, local] = [scanOn(facts, hostId, source), scanHere(facts, mount.source)]
  const isAway = !facts.hosts.has(hostId)
  const copy = isAway ? deployed.find((each) => each.copy)?.copy : hashOf(scan)
  const obstacle = facts.canCopy
    ? findObstacle(scan)
    : 'can be copied only once all hosts run Serfnode 1.6'
  if (!copy || obstacle) return planWithoutCopy(mount, { source, hosts }, obstacle, facts)
  const differing = hosts.filter((id) => (scanOn(facts, id, source).hash ?? copy) !== local.hash)
  const isPassedOver = local.hasContent && differing.length > 0
  return {
    mount,
    result: {
      source,
      path,
      hosts,
      copy,
      ...((scan.hasContent || isAway) && { has_content: true }),
    },
    ...(!isAway && { copyFrom: scan.type === 'missing' ? 'empty' : { hostId } }),
    ...(isPassedOver && {
      warning: `your ${path} differs from ${source} on ${nameHosts(facts, differing)}, which is used in its place; update that, or remove it and repeat serfnode up`,
    }),
  }
}

/** The path ties its service to the hosts that have it. */
export const planWithoutCopy = (
  mount: PlacedMount,
  { source, hosts }: Origin,
  obstacle: string | undefined,
  facts: PathFacts,
): MountPlan => {
  const { result } = planHostPath({ ...mount, source }, facts)
  return {
    mount,
    result: { ...result, home: hosts[0], ...(obstacle === TOO_LARGE && { is_too_large: true }) },
    warning:
      obstacle &&
      `${mount.path} ${obstacle}, so it stays a mount of ${nameHosts(facts, hosts)}, and no other host gets a copy`,
  }
}

const planFromLaptop = (
  mount: PlacedMount,
  deployed: readonly DeployedMount[],
  facts: PathFacts,
): MountPlan => {
  const { path = '' } = mount
  const local = scanHere(facts, mount.source)
  const source = managedSource(facts.project, path)
  const result = { source, path, hosts: [], copy: hashOf(local) }
  if (!result.copy) {
    const problem = `${path} ${findObstacle(local)}, so it is not sent; put it on ${nameHosts(facts, [facts.self])} yourself as ${source}, where it stays a mount of that host`
    return { mount, result, problem }
  }
  if (local.type === 'missing') {
    const warning = `${path} does not exist, so an empty folder is mounted`
    return { mount, result, copyFrom: 'empty', warning }
  }
  const replaced = deployed.find(({ hosts }) => hosts.length > 0)
  const warning =
    replaced &&
    `${path} is now a copy of yours; ${replaced.source} on ${nameHosts(facts, replaced.hosts)} is no longer mounted`
  return { mount, result, copyFrom: 'local', warning }
}

/** The engine would create a missing path as an empty folder. */
const hashOf = ({ type, hash }: PathScan): string | undefined =>
  type === 'missing' ? EMPTY_FOLDER_HASH : hash

const findObstacle = ({
  type,
  isTooLarge,
  hasSpecialFile,
  error,
}: PathScan): string | undefined => {
  if (error !== undefined) return `cannot be read (${error})`
  if (isTooLarge) return TOO_LARGE
  return type === 'other' || hasSpecialFile ? 'has a socket, device or pipe' : undefined
}
