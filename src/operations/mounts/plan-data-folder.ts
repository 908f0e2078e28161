// Decides which hosts mount a data folder of the project, and on which it is filled first.
import { uniq } from 'es-toolkit'
import { EMPTY_FOLDER_HASH } from '../../runtime/mounts/probe/scan-path.ts'
import { isWithin } from '../../spec/container/mount-path.ts'
import { type DataFolder, type FolderLocation, relocate } from './locate-folder.ts'
import {
  type FolderNote,
  isManaged,
  listAbsentHosts,
  listHolders,
  type MountPlan,
  nameHosts,
  type PathFacts,
  type PlacedMount,
  scanHere,
  scanOn,
} from './path-facts.ts'
import { restrictToHosts, toUncheckedPath } from './plan-host-path.ts'

/** Writes the note on that host, after filling the folder from the local path `fillFrom`. */
export type FolderStep = { hostId: string; note: FolderNote; fillFrom?: string }

export type FolderPlan = { plans: MountPlan[]; steps: FolderStep[] }

/** The mounts whose services decide on which further hosts the folder is created. */
export const listFounders = (
  folder: DataFolder,
  { source, hosts }: FolderLocation,
  facts: PathFacts,
): PlacedMount[] => {
  const { mounts } = folder
  const writers = mounts.filter(({ isReadOnly }) => !isReadOnly)
  if (hosts.length > 0) {
    const canFill =
      !facts.isOnHost && isManaged(source) && scanHere(facts, folder.source).hasContent
    return writers.filter(({ isGlobal }) => isGlobal && canFill)
  }
  const users = writers.length > 0 ? writers : [...mounts]
  if (facts.isOnHost) return users
  const placed = users.filter(({ selectsHosts }) => selectsHosts)
  return placed.length > 0 ? placed : users.slice(0, 1)
}

/** `placements`: the hosts of the founders, by service. */
export const planDataFolder = (
  folder: DataFolder,
  location: FolderLocation,
  placements: ReadonlyMap<string, readonly string[]>,
  facts: PathFacts,
): FolderPlan => {
  const local = scanHere(facts, folder.source)
  const added = uniq([...placements.values()].flat()).filter((id) => !location.hosts.includes(id))
  const plans = folder.mounts.map((mount) => {
    const source = relocate(mount.source, folder.source, location.source)
    const plan = planMount(
      mount,
      { ...location, source },
      { added, own: placements.get(mount.service) ?? [] },
      facts,
    )
    const warning = plan.warning ?? describeFolder(folder, location, added, facts)
    return {
      ...plan,
      warning,
      isNew: location.hosts.length === 0,
      ...(added.length > 0 && checkFirstContent(mount, facts)),
    }
  })
  const note = { path: folder.path, source: location.source }
  const steps = [
    ...added.map((hostId) => ({
      hostId,
      note: { ...note, sent: local.hash },
      ...(local.type !== 'missing' && { fillFrom: folder.source }),
    })),
    ...location.hosts
      .filter((id) => facts.hosts.has(id) && !findNote(note, id, facts))
      .filter((id) => location.isKnown || id === facts.self)
      .map((hostId) => ({ hostId, note })),
  ]
  if (!facts.isOnHost) return { plans, steps }
  const isNoteOutdated = facts.hosts
    .get(facts.self)
    ?.notes.some(({ source }) => source === location.replaces)
  return { plans, steps: isNoteOutdated ? [{ hostId: facts.self, note }] : [] }
}

/** A new folder is filled only once, so it must not start without the content that it should have. */
const checkFirstContent = (
  { path, source }: PlacedMount,
  facts: PathFacts,
): Pick<MountPlan, 'problem' | 'steps'> => {
  const { hasContent, hash = EMPTY_FOLDER_HASH, error } = scanHere(facts, source)
  if (error !== undefined)
    return { problem: `${path} cannot be read (${error}), so it is not sent` }
  const hasCopy = facts.deployed.some(
    (each) => each.path === path && each.hosts.length === 0 && each.copy && each.copy !== hash,
  )
  if (hasContent || !hasCopy) return {}
  const text = 'deploy from one that has it, or to start empty, first take the project offline'
  return {
    problem: `${path} becomes writable, and this checkout lacks its content`,
    steps: [{ text, command: `serfnode down -p ${facts.project}` }],
  }
}

const planMount = (
  mount: PlacedMount,
  { source, hosts: located, isKnown }: FolderLocation,
  { added, own }: Record<'added' | 'own', readonly string[]>,
  facts: PathFacts,
): MountPlan => {
  const hasOwnData = mount.isPerHost && !mount.isReadOnly
  const holders = listHolders(facts, source)
  const used = facts.deployed.flatMap((each) =>
    each.service === mount.service && each.source === source ? each.hosts : [],
  )
  const mayBeEmpty = mount.isReadOnly && !mount.isPerHost ? [] : used
  const isStandIn = (id: string): boolean =>
    holders.length > 0 && !holders.includes(id) && facts.hosts.has(id) && !mayBeEmpty.includes(id)
  const created = [...facts.hosts.keys()].filter(
    (id) => hasOwnData && scanOn(facts, id, source).type !== 'missing',
  )
  const hosts = uniq([...located.filter((id) => !isStandIn(id)), ...added, ...created])
  const local = scanHere(facts, mount.source)
  const isEmpty = holders.length === 0 && !local.hasContent
  if (hosts.length === 0 || (hasOwnData && isEmpty))
    return { mount, result: { ...toUncheckedPath(mount), source } }
  const home =
    isKnown || added.length > 0
      ? [...own, ...used, ...hosts].find((id) => hosts.includes(id))
      : undefined
  const found = {
    source,
    hosts,
    has_content: true,
    ...(home && { home }),
    ...(local.type === 'file' && { is_file: true }),
  }
  return restrictToHosts(mount, found, facts)
}

const findNote = ({ path, source }: FolderNote, hostId: string, { hosts }: PathFacts) =>
  hosts.get(hostId)?.notes.find((note) => note.path === path && note.source === source)

const describeFolder = (
  { path, source: own }: DataFolder,
  { source, hosts, replaces }: FolderLocation,
  added: readonly string[],
  facts: PathFacts,
): string | undefined => {
  // For a service that is deployed, the comparison of its mounts says the same.
  if (replaces && !facts.deployed.some((each) => isWithin(each.source, replaces)))
    return `${path} is now ${source}; the data in ${replaces} is no longer mounted`
  if (added.length > 1)
    return `${nameHosts(facts, added)} each get their own ${path}, and do not see each other's writes`
  const [hostId] = hosts
  const absent = listAbsentHosts(facts)
  if (hostId === undefined)
    return added.length > 0 && absent.length > 0
      ? `${path} is taken for new, but ${nameHosts(facts, absent)} could not be asked for its data`
      : undefined
  const where = `${source} on ${nameHosts(facts, [hostId])}`
  if (facts.isOnHost)
    return source === own
      ? undefined
      : `${path} stays ${where}, which has the data; ${own} is not mounted`
  const { hasContent, hash } = scanHere(facts, own)
  const note = findNote({ path, source }, hostId, facts)
  if (!hasContent || (hash && note?.sent === hash)) return undefined
  return `local changes to ${path} were not sent: a service may write there, so ${where} is never overwritten; if services only read it, mount it with :ro`
}
