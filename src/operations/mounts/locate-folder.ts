// Finds where the hosts keep a path of the project that a service writes to.

import { posix } from 'node:path'
import { uniq } from 'es-toolkit'
import { overlaps, type ProjectMount } from '../../spec/compose/project-paths.ts'
import { isWithin } from '../../spec/container/mount-path.ts'
import {
  isManaged,
  listHolders,
  managedSource,
  type PathFacts,
  type PlacedMount,
  scanHere,
  scanOn,
} from './path-facts.ts'

/** A file or folder with data, and the mounts of it and of its parts, which must stay together. */
export type DataFolder = { source: string; path: string; mounts: readonly PlacedMount[] }

export type FolderLocation = {
  source: string
  /** Empty if the folder is new. */
  hosts: readonly string[]
  /** The project is known to use it there. Otherwise a host only has that path. */
  isKnown: boolean
  /** Where the data was, if this `up` switches to another folder. */
  replaces?: string
}

/** `all` also has the mounts of services that are not being deployed. */
export const groupDataFolders = (
  mounts: readonly PlacedMount[],
  all: readonly ProjectMount[],
): DataFolder[] => {
  const isProjectData = ({ isData, path }: ProjectMount): boolean => isData && path !== undefined
  const outerFirst = all.filter(isProjectData).sort((a, b) => a.source.length - b.source.length)
  const rootOf = (mount: ProjectMount): ProjectMount =>
    outerFirst.find(({ source }) => isWithin(mount.source, source)) ?? mount
  const members = mounts.filter(isProjectData)
  return uniq(members.map(rootOf)).map((root) => ({
    source: root.source,
    path: root.path ?? '',
    mounts: members.filter((mount) => rootOf(mount) === root),
  }))
}

/** Where `path` is, if `from` has moved to `to`. */
export const relocate = (path: string, from: string, to: string): string =>
  posix.resolve(to, posix.relative(from, path))

/** Where services mount it, then what the hosts have noted. A part or a parent also tells where it is. */
const listRecorded = (folder: DataFolder, facts: PathFacts) => {
  const deployed = facts.deployed.map((mount) => ({ ...mount, isDeployed: true }))
  const noted = [...facts.hosts].flatMap(([id, { notes }]) =>
    notes.map((note) => ({ ...note, hosts: [id], isDeployed: false })),
  )
  return [...deployed, ...noted].flatMap(({ path, source, hosts, isDeployed }) => {
    const local = posix.resolve(facts.directory, path ?? '')
    if (path === undefined || !overlaps(local, folder.source)) return []
    const found = relocate(folder.source, local, source)
    // The folder around a project's own has the data of all projects.
    if (isManaged(source) && !isWithin(found, managedSource(facts.project, '.'))) return []
    return hosts.map((host) => ({ host, isDeployed, source: found }))
  })
}

export const listFolderSources = (folder: DataFolder, facts: PathFacts): string[] =>
  uniq([
    ...listRecorded(folder, facts).map(({ source }) => source),
    folder.source,
    ...(facts.isOnHost ? [] : [managedSource(facts.project, folder.path)]),
  ])

export const locateFolder = (folder: DataFolder, facts: PathFacts): FolderLocation => {
  const { self, isOnHost } = facts
  const own = { source: folder.source, hosts: listHolders(facts, folder.source), isKnown: false }
  const known = findKnown(folder, facts)
  if (known) {
    // As in Compose: the user has moved or copied the project's folder on its host.
    const hasMoved =
      isOnHost &&
      known.source !== own.source &&
      !isManaged(known.source) &&
      [own, known].every(({ hosts }) => hosts.includes(self))
    return hasMoved ? { ...own, replaces: known.source } : known
  }
  if (isOnHost || own.hosts.length > 0) return own
  const source = managedSource(facts.project, folder.path)
  return { source, hosts: listHolders(facts, source), isKnown: true }
}

const findKnown = (folder: DataFolder, facts: PathFacts): FolderLocation | undefined => {
  const recorded = listRecorded(folder, facts)
  const mayHaveData = ({ host, source, isDeployed }: (typeof recorded)[number]): boolean => {
    const { hasContent, type } = scanOn(facts, host, source)
    if (hasContent || !facts.hosts.has(host)) return true
    if (isManaged(source)) return isDeployed || type !== 'missing'
    // It may be written to at any moment. From a laptop with content, it is a stand-in that 1.1.0 or an older version has made.
    return (
      isDeployed &&
      (facts.isOnHost ? source === folder.source : !scanHere(facts, folder.source).hasContent)
    )
  }
  const places = recorded.filter(mayHaveData)
  const source = places[0]?.source
  if (source === undefined) return undefined
  const hosts = places.flatMap((place) => (place.source === source ? place.host : []))
  return { source, hosts: uniq([...hosts, ...listHolders(facts, source)]), isKnown: true }
}
