// Decides on which hosts a service may mount a path that is neither copied nor filled.

import { uniq } from 'es-toolkit'
import { toRelativePath } from '../../spec/compose/project-paths.ts'
import { isSystemPath, isWithin } from '../../spec/container/mount-path.ts'
import type { MountedPath } from '../../spec/service/mounted-paths.ts'
import {
  listHolders,
  type MountPlan,
  nameHosts,
  type PathFacts,
  type PlacedMount,
  scanHere,
  scanOn,
} from './path-facts.ts'

/** What one host has there says nothing about another: a part of its system, or the state of a global service. */
export const isOwnToEachHost = ({ source, path, isGlobal, isReadOnly }: PlacedMount): boolean =>
  path === undefined && (isSystemPath(source) || (isGlobal && !isReadOnly))

export const toUncheckedPath = ({ source, path, isData }: PlacedMount): MountedPath => ({
  source,
  ...(path !== undefined && { path }),
  ...(isData && { is_data: true }),
  hosts: [],
})

/** A user who has created an absolute path on a host means it, even if it is empty. */
export const planHostPath = (mount: PlacedMount, facts: PathFacts): MountPlan => {
  const { service, source, path } = mount
  const unchecked = { mount, result: toUncheckedPath(mount) }
  if (isOwnToEachHost(mount)) return unchecked
  const users = facts.deployed.flatMap((each) =>
    each.service === service && each.source === source ? each.hosts : [],
  )
  const holders = [...listHolders(facts, source), ...users.filter((id) => !facts.hosts.has(id))]
  const existing = [...facts.hosts.keys()].filter(
    (id) => scanOn(facts, id, source).type !== 'missing',
  )
  if (holders.length > 0) {
    const hosts = uniq([...holders, ...(path === undefined ? [...existing, ...users] : [])])
    return restrictToHosts(mount, { source, hosts, has_content: true }, facts)
  }
  const isMeantAsLocal = mount.isReadOnly || isWithin(source, facts.directory)
  if (existing.length > 0 || !isMeantAsLocal || !scanHere(facts, source).hasContent)
    return unchecked
  const problem = `${source} is on this machine, but on no host; to send it, write it as ${toRelativePath(facts.directory, source)}, or else create it on ${nameHosts(facts, [facts.self])}`
  return { ...unchecked, problem }
}

/** Keeps the service off the other hosts. Older ones would place it without regard to `lacking`. */
export const restrictToHosts = (
  mount: PlacedMount,
  found: MountedPath,
  facts: PathFacts,
): MountPlan => {
  const { source, hosts } = found
  const lacking = [...facts.hosts.keys()].filter((id) => !hosts.includes(id))
  const isRestricted = lacking.length > 0 || mount.selectsHosts
  const isFile = hosts.some((id) => scanOn(facts, id, source).type === 'file')
  return {
    mount,
    result: {
      ...toUncheckedPath(mount),
      ...found,
      ...(isFile && { is_file: true }),
      ...(isRestricted && { lacking }),
    },
    ...(mount.isGlobal &&
      lacking.length > 0 && {
        warning: `${source} has content on ${nameHosts(facts, hosts)}, so ${mount.service} starts on ${nameHosts(facts, lacking)} only after you have put it there, and repeated this command`,
      }),
  }
}
