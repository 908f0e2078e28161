// Collects the facts about a project's mounted paths: from this machine, the records and each host.

import { posix } from 'node:path'
import type { HostEngine } from '../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { hasPath } from '../../runtime/mounts/existing-paths.ts'
import { MANAGED_ROOT } from '../../runtime/mounts/managed-root.ts'
import { type PathScan, scanPath } from '../../runtime/mounts/probe/scan-path.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { isProjectFile, listProjectMounts } from '../../spec/compose/project-paths.ts'
import { isInImage } from '../installed-files.ts'
import { listDeployedMounts } from './deployed-mounts.ts'
import { type DataFolder, listFolderSources, relocate } from './locate-folder.ts'
import type { MountDeps } from './mount-deps.ts'
import { type HostPaths, notesFolder, type PathFacts, type PlacedMount } from './path-facts.ts'
import { isOwnToEachHost } from './plan-host-path.ts'
import { listFileSources } from './plan-project-file.ts'
import { type PathRequests, probeHost } from './probe-host.ts'

type Subjects = { mounts: readonly PlacedMount[]; folders: readonly DataFolder[] }

export const observePaths = async (
  project: LoadedProject,
  subjects: Subjects,
  deps: MountDeps,
): Promise<PathFacts> => {
  const { host, cluster } = deps
  const [services, containers, isOnHost] = await Promise.all([
    host.services(),
    host.docker.listContainers({
      all: true,
      labels: [`com.docker.compose.project=${project.name}`],
    }),
    hasProjectFolder(project, deps),
  ])
  const own = services.filter((service) => service.project === project.name)
  const first: PathFacts = {
    project: project.name,
    directory: project.source.directory,
    self: cluster.self,
    isOnHost,
    names: new Map(cluster.hosts.map(({ id, name }) => [id, name])),
    hosts: new Map(
      deps.engines.map(({ hostId = '' }) => [hostId, { scans: new Map(), notes: [] }]),
    ),
    local: isOnHost ? new Map() : scanLocally(subjects),
    deployed: listDeployedMounts(listProjectMounts(project), {
      services: own,
      containers,
      cluster,
    }),
  }
  const notes = subjects.folders.length > 0 ? notesFolder(project.name) : undefined
  const noted = await probeHosts(first, subjects, notes, deps)
  // The notes may name further paths.
  const facts = await probeHosts(noted, subjects, undefined, deps)
  return isOnHost ? { ...facts, local: facts.hosts.get(cluster.self)?.scans ?? new Map() } : facts
}

/** A socket may also be forwarded, or mounted into a container that has its own files. */
const hasProjectFolder = async ({ source }: LoadedProject, { host, isLocalEngine }: MountDeps) =>
  isLocalEngine &&
  hasPath(
    host.docker,
    source.files.find((file) => posix.dirname(file) === source.directory) ?? source.directory,
  )

const OUT_OF_SIGHT: PathScan = {
  type: 'other',
  hasContent: true,
  error:
    'the command from the image sees only the current folder; run it in a folder above, with -f',
}

const scanLocally = ({ mounts, folders }: Subjects): PathFacts['local'] => {
  const hashed = [...mounts.filter(isProjectFile), ...folders].map(({ source }) => source)
  const others = mounts.filter((mount) => !isOwnToEachHost(mount)).map(({ source }) => source)
  const scan = (source: string): PathScan => {
    const found = scanPath(source, hashed.includes(source))
    const isOutside = mounts.some(
      (mount) => mount.source === source && mount.path?.startsWith('..'),
    )
    return found.type === 'missing' && isOutside && isInImage() ? OUT_OF_SIGHT : found
  }
  return new Map([...new Set([...hashed, ...others])].map((path) => [path, scan(path)]))
}

const listRequests = ({ mounts, folders }: Subjects, facts: PathFacts): PathRequests => {
  const scanned = [
    ...mounts.filter((mount) => !isOwnToEachHost(mount)).map(({ source }) => source),
    ...folders.flatMap((folder) =>
      listFolderSources(folder, facts).flatMap((root) =>
        [folder, ...folder.mounts].map(({ source }) => relocate(source, folder.source, root)),
      ),
    ),
  ]
  const hashed = mounts.filter(isProjectFile).flatMap((mount) => listFileSources(mount, facts))
  return new Map([
    ...scanned.map((path) => [path, 'scan'] as const),
    ...hashed.map((path) => [path, 'hash'] as const),
  ])
}

/** Asks each host for what is not known of it yet. Another host that fails counts as unreachable. */
const probeHosts = async (
  facts: PathFacts,
  subjects: Subjects,
  notes: string | undefined,
  deps: MountDeps,
): Promise<PathFacts> => {
  const wanted = [...listRequests(subjects, facts)]
  const probe = async ({
    docker,
    hostId = '',
    host,
    isLocal,
  }: HostEngine): Promise<[string, HostPaths][]> => {
    const known = facts.hosts.get(hostId)
    if (!known) return []
    const requests = new Map(wanted.filter(([path]) => !known.scans.has(path)))
    try {
      if (notes && (await hasPath(docker, notes)))
        requests.set(notes, 'read').set(MANAGED_ROOT, 'scan')
      if (requests.size === 0) return [[hostId, known]]
      const found = await probeHost(docker, requests, deps)
      return [
        [
          hostId,
          {
            scans: new Map([...known.scans, ...found.scans]),
            notes: [...known.notes, ...found.notes],
          },
        ],
      ]
    } catch (error) {
      deps.context.signal.throwIfAborted()
      const message = `cannot look at the mounted paths on ${host}: ${describeError(error)}`
      if (isLocal) throw new CommandError('failed', message)
      deps.progress.done()
      warn(deps.context.err, message)
      return []
    }
  }
  return { ...facts, hosts: new Map((await Promise.all(deps.engines.map(probe))).flat()) }
}
