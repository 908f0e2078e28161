// Stores one backup. Data that cannot be read leaves a gap; a failure of the repository ends the backup.

import { randomBytes } from 'node:crypto'
import { CommandError } from '../../../lib/command-error.ts'
import { deadlineSignal, untilAborted } from '../../../lib/time.ts'
import { readFolderKind } from '../../../runtime/volumes/copies/read-folder.ts'
import { formatSize } from '../../../spec/units.ts'
import { listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import { withProgress } from '../../volumes/archives/archive-files.ts'
import { archiveSets, inspectSet } from '../../volumes/archives/export-sets.ts'
import { type ArchivedSet, listArchivedNames } from '../../volumes/archives/manifest.ts'
import {
  listEntries,
  type Snapshot,
  type SnapshotSource,
  takeSnapshot,
} from '../../volumes/archives/take-snapshot.ts'
import { requireWholeTar } from '../../volumes/archives/tar-reader.ts'
import { openHostAccess, openVolumeCluster } from '../../volumes/host-access.ts'
import {
  type BackupGap,
  type BackupIndex,
  type BackupPart,
  DUMP_GAP,
  INDEX_FILE,
  toTags,
} from '../backup-catalog.ts'
import { readDeployedSpecs, selectSpecs } from '../deployed-specs.ts'
import type { SaveRequest, StoredBackup } from '../worker-protocol.ts'
import type { WritablePath } from '../writable-paths.ts'
import { listOwners, listSources } from './list-sources.ts'
import { ELECTION_MS, readDump } from './service-commands.ts'
import { type Found, tryAgain } from './try-again.ts'
import type { WorkerContext } from './worker-context.ts'

/** `only` makes it the backup that undoes a restore of these services. */
type BackupRequest = { series: string; only?: SaveRequest }

type Store = (
  file: string,
  source: AsyncIterable<Uint8Array>,
) => Promise<{ file: string; snapshot: string; bytes: number }>

export const storeBackup = async (
  { series, only }: BackupRequest,
  context: WorkerContext,
): Promise<StoredBackup> => {
  const { settings, restic, err } = context
  const began = new Date().toISOString()
  const id = only?.into?.id ?? randomBytes(4).toString('hex')
  const tags = toTags({ project: settings.project, series, id })
  const store: Store = async (file, source) => {
    const { sentBytes, ...stored } = await restic.store(
      file,
      tags,
      withProgress(source, `${file}: read`, context),
      { waitsForLock: !only?.isTrial },
    )
    err.line(
      `stored ${file}: ${formatSize(stored.bytes)}, of which ${formatSize(sentBytes)} was sent`,
    )
    return { file, ...stored }
  }
  // Dumps go first, so that the backup has each upload that a row refers to.
  const found: Found[] = only?.into ? [only.into] : []
  const { dumps, specs } = await observe(only, context)
  const database = only?.database
  for (const service of dumps) {
    const file = `${service}${database ? `.${database.replace(/[^\w-]/g, '_')}` : ''}.dump`
    const dump = async (): Promise<Found> => ({
      parts: [
        {
          type: 'dump',
          services: [service],
          ...(database && { database }),
          ...(await store(file, readDump(service, context, database))),
        },
      ],
      missing: [],
    })
    const gap = { services: [service], what: DUMP_GAP }
    const patienceMs = specs[service]?.primary || specs[service]?.members ? ELECTION_MS : 0
    found.push(await tryAgain(dump, (reason) => [{ ...gap, reason }], context, patienceMs))
  }
  let attempted: Omit<BackupGap, 'reason'>[] = []
  const copy = async (): Promise<Found> => {
    const sources = await observe(only, context)
    attempted = [
      ...sources.sets.map(describeSet),
      ...sources.paths.map(describePath),
      ...sources.gaps,
    ]
    return storeFiles(sources, store, context)
  }
  found.push(
    await tryAgain(copy, (reason) => attempted.map((gap) => ({ reason, ...gap })), context),
  )

  const index: BackupIndex = {
    version: 1,
    parts: found.flatMap(({ parts }) => parts),
    missing: found.flatMap(({ missing }) => missing),
    ...(only?.stopped && { stopped: only.stopped }),
  }
  if (index.parts.length === 0 || only?.isTrial) return index
  const lacks = [...new Set(index.missing.flatMap(({ services }) => services))]
  const kind = only ? 'undo' : lacks.length > 0 ? 'partial' : 'complete'
  const summary = [`kind=${kind}`, `began=${began}`, ...lacks.map((service) => `lacks=${service}`)]
  await restic.store(
    INDEX_FILE,
    [...tags, ...summary],
    [Buffer.from(`${JSON.stringify(index, undefined, 2)}\n`)],
  )
  return { ...index, id }
}

const observe = async (only: BackupRequest['only'], context: WorkerContext) => {
  const cluster = await openVolumeCluster(context)
  const [{ sets, architectures }, services, deployed] = await Promise.all([
    cluster.local.get('/v1/volumes/sets'),
    cluster.local.services(),
    readDeployedSpecs(cluster.local),
  ])
  const specs = selectSpecs(deployed, context.settings.project)
  const data = { volumes: cluster.placement.volumes, services, sets, specs }
  return {
    ...listSources(context.settings, data, only),
    specs,
    cluster,
    architectures,
    isUndo: only !== undefined,
  }
}

const describeSet = (
  set: Pick<ArchivedSet, 'services'> & { volumes: readonly { name: string }[] },
) => ({
  services: listOwners(set),
  what: listVolumes({ volumes: set.volumes.map(({ name }) => name) }),
})

const describePath = ({ services, path }: WritablePath) => ({ services, what: path })

type Sources = Awaited<ReturnType<typeof observe>>

/** Leaves out what a host that is away has, and what is no plain volume, folder or file. */
const inspectSources = async (
  { cluster, architectures, isUndo, ...sources }: Sources,
  { signal }: WorkerContext,
) => {
  const hosts = new Map<string, SnapshotSource>()
  const missing = [...sources.gaps]
  const sets: ArchivedSet[] = []
  const paths: (WritablePath & { entry: string; hostName: string })[] = []
  const onHost = async (
    host: string,
    gap: Omit<BackupGap, 'reason'>,
    inspect: (source: SnapshotSource) => Promise<void>,
  ) => {
    try {
      const source = hosts.get(host) ?? { access: await openHostAccess(cluster, host), volumes: [] }
      await inspect(source)
      if (source.volumes.length > 0) hosts.set(host, source)
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      missing.push({ ...gap, reason: error.message })
    }
  }
  for (const set of sources.sets)
    await onHost(set.host, describeSet(set), async ({ access, volumes }) => {
      const { archived, others } = await inspectSet(access, set, architectures)
      if (others.length > 0)
        missing.push({
          ...describeSet({ ...set, volumes: others }),
          reason: 'it has a driver or driver_opts; list it in exclude, or give a dump',
        })
      if (archived.volumes.length > 0) sets.push(archived)
      volumes.push(...listEntries(archived))
    })
  for (const path of sources.paths)
    await onHost(path.host, describePath(path), async ({ access, volumes }) => {
      const kind = await readFolderKind(access, path.source, [], signal)
      if (isUndo && kind === 'missing') return
      if (kind === 'missing') throw new CommandError('not-found', `it is gone from ${access.name}`)
      if (kind === 'special') return
      const entry = kind === 'file' ? path.source : `${path.source}/`
      paths.push({ ...path, entry, hostName: access.name })
      volumes.push(entry)
    })
  return { hosts, sets, paths, missing }
}

/** A key that cannot delete cannot renew a lock either, so restic does not hold one throughout a long copy. */
const HEAD_START_MS = 10_000

/** restic opens the repository while the copy is made. */
const storeWhenTaken = (
  file: string,
  read: (snapshot: Snapshot) => AsyncIterable<Uint8Array>,
  taken: Promise<Snapshot>,
  store: Store,
): ReturnType<Store> => {
  const late = deadlineSignal(HEAD_START_MS)
  async function* readUnlessLate() {
    yield* read(
      await Promise.race([taken, untilAborted(late).then(() => Promise.reject(late.reason))]),
    )
  }
  return store(file, readUnlessLate()).catch(async (error: unknown) =>
    late.aborted && error === late.reason ? store(file, read(await taken)) : Promise.reject(error),
  )
}

const storeFiles = async (
  sources: Sources,
  store: Store,
  context: WorkerContext,
): Promise<Found> => {
  const { project } = context.settings
  const { hosts, sets, paths, missing } = await inspectSources(sources, context)
  const parts: BackupPart[] = []
  const ended = new AbortController()
  const signal = AbortSignal.any([context.signal, ended.signal])
  const taken = takeSnapshot(hosts, { ...context, signal })
  // One that fails discards itself, and fails the first part.
  const toDiscard = taken.catch(() => undefined)
  const archive = (snapshot: Snapshot) => archiveSets(snapshot, { project, sets, omitted: [] })
  try {
    if (sets.length > 0)
      parts.push({
        type: 'volumes',
        services: [...new Set(sets.flatMap(listOwners))],
        sets: sets.map((set) => ({
          services: listOwners(set),
          volumes: listArchivedNames({ sets: [set] }),
        })),
        ...(await storeWhenTaken(`${project}.tar`, archive, taken, store)),
      })
    for (const { path, services, host, hostName, entry } of paths) {
      const file = `${path.replace(/^\.?\//, '').replace(/[^\w.-]/g, '_')}@${hostName}.tar`
      const read = (snapshot: Snapshot) => requireWholeTar(snapshot.read(entry, { host }))
      const stored = await storeWhenTaken(file, read, taken, store)
      parts.push({
        type: 'path',
        services,
        path,
        host: hostName,
        is_file: !entry.endsWith('/'),
        ...stored,
      })
    }
  } finally {
    ended.abort()
    await (await toDiscard)?.discard()
  }
  return { parts, missing }
}
