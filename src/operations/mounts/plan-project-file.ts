// Decides on which hosts a read-only path of the project is mounted itself, and what the others get.
import { uniq } from 'es-toolkit'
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
} from './path-facts.ts'
import { planHostPath } from './plan-host-path.ts'

/** The hosts that have the real files at `source`. */
type Origin = { source: string; hosts: readonly string[] }

const TOO_LARGE = `has more than ${COPY_LIMITS.bytes / 1e6} MB or ${COPY_LIMITS.files / 1000},000 files`

/** Where the hosts may have it. A path of an earlier deployment counts only if this checkout cannot supply it. */
export const listFileSources = ({ source, path = '' }: PlacedMount, facts: PathFacts): string[] => {
  const local = scanHere(facts, source)
  if (local.hasContent && (facts.isOnHost || local.hash)) return [source]
  const deployed = facts.deployed.filter((each) => each.path === path)
  // The managed folder may be left from the time when the path was writable.
  const prefersCopy = !local.hasContent && deployed.some(({ copy }) => copy)
  const managed = facts.isOnHost || prefersCopy ? [] : [managedSource(facts.project, path)]
  return uniq([
    source,
    ...deployed.flatMap((each) => (each.hosts[0] ? each.source : [])),
    ...managed,
  ])
}

export const planProjectFile = (mount: PlacedMount, facts: PathFacts): MountPlan => {
  const deployed = facts.deployed.filter(({ path }) => path === mount.path)
  const origin = listFileSources(mount, facts)
    .map((source) => findOrigin(mount, source, facts))
    .find(({ hosts }) => hosts.length > 0)
  if (origin) return planFromHost(mount, origin, deployed, facts)
  const local = scanHere(facts, mount.source)
  const kept = deployed.find(({ copy }) => copy && copy !== hashOf(local))
  if (kept && !local.hasContent && local.files !== 0) {
    const { source, path, copy } = kept
    const warning = `this checkout lacks the content of ${path}, so the deployed copy stays; to deploy none, make it a folder without any file`
    return { mount, result: { source, path, copy, hosts: [] }, warning }
  }
  if (local.type === 'missing' && !mount.mayCreate) return planHostPath(mount, facts)
  if (!facts.isOnHost) return planFromLaptop(mount, deployed, facts)
  return planFromHost(mount, { source: mount.source, hosts: [facts.self] }, deployed, facts)
}

/** Replicas keep the files that they have, even if another host has a checkout at the same path. */
const findOrigin = (mount: PlacedMount, source: string, facts: PathFacts): Origin => {
  const holders = listHolders(facts, source)
  const users = uniq(facts.deployed.flatMap((each) => (each.source === source ? each.hosts : [])))
  // A folder that is empty here too is no stand-in, and a program on its host may write to it.
  const mayBeEmpty =
    !scanHere(facts, mount.source).hasContent && (source === mount.source || !facts.isOnHost)
  const present = users.filter(
    (id) => holders.includes(id) || (mayBeEmpty && scanOn(facts, id, source).type !== 'missing'),
  )
  const absent = users.filter((id) => !facts.hosts.has(id))
  if (mount.selectsHosts) return { source, hosts: [...(holders[0] ? holders : present), ...absent] }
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
  const obstacle = findObstacle(scan)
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
      warning: `your ${path} differs from ${source} on ${nameHosts(facts, differing)}, which is used in its place; update that, or rename it and repeat this command`,
    }),
  }
}

/** For a path that a host has. Its deployed copy is better than none. */
export const planAfterFailedCopy = (
  { mount, result }: MountPlan,
  obstacle: string,
  facts: PathFacts,
): MountPlan => {
  const { copy } = facts.deployed.find((each) => each.path === mount.path && each.copy) ?? {}
  if (!copy || copy === result.copy) return planWithoutCopy(mount, result, obstacle, facts)
  const warning = `${mount.path} ${obstacle}, so other hosts keep its earlier content; repeat this command`
  return { mount, result: { ...result, copy }, warning }
}

/** The path ties its service to the hosts that have it. */
const planWithoutCopy = (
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
  const copyFrom = local.type === 'missing' ? 'empty' : 'local'
  if (!result.copy) {
    const problem = `${path} ${findObstacle(local)}, so it is not sent; put it on ${nameHosts(facts, [facts.self])} yourself as ${source}, which needs root; it stays a mount of that host`
    return { mount, result, problem }
  }
  if (!local.hasContent && !deployed.some(({ copy }) => copy === result.copy)) {
    const warning = `${path} ${local.type === 'missing' ? 'does not exist' : 'has no content'}, so an empty folder is mounted`
    return { mount, result, copyFrom, warning }
  }
  return { mount, result, copyFrom }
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
