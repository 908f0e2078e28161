// Looks at paths of a host through a helper that mounts them, so it sees what a replica would.

import * as v from 'valibot'
import type { Docker } from '../../drivers/docker/client.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { runAttachedHelper } from '../../runtime/attached-helper.ts'
import {
  createsMissingPaths,
  isMissingPath,
  listExistingPaths,
  toMount,
} from '../../runtime/mounts/existing-paths.ts'
import { findHelperImage, PATH_HELPER } from '../../runtime/mounts/path-helper.ts'
import { MISSING, type PathScan } from '../../runtime/mounts/probe/scan-path.ts'
import { ContentHashSchema } from '../../spec/service/mounted-paths.ts'
import { readInstalledProgram } from '../installed-files.ts'
import type { MountDeps } from './mount-deps.ts'
import type { FolderNote, HostPaths } from './path-facts.ts'

/** By path, or else all by the name of a volume. `read` is for a folder of notes. */
export type PathRequests = ReadonlyMap<string, 'scan' | 'hash' | 'read'>

const PROGRAM_FILE = 'path-probe.cjs'
const PROBE_TIMEOUT_MS = 300_000

const ScanSchema = v.object({
  type: v.picklist(['missing', 'file', 'folder', 'other']),
  hasContent: v.boolean(),
  hash: v.optional(ContentHashSchema),
  files: v.optional(v.number()),
  bytes: v.optional(v.number()),
  isTooLarge: v.optional(v.boolean()),
  hasSpecialFile: v.optional(v.boolean()),
  isOpen: v.optional(v.boolean()),
  error: v.optional(v.string()),
})

const MountTableSchema = v.record(v.string(), v.string())

/** Both in the form of `parseMountTable`. */
type MountFacts = {
  /** By process id. */
  mountTables: ReadonlyMap<number, Readonly<Record<string, string>>>
  /** By path: what a container would mount now. Absent for a missing one. */
  origins: ReadonlyMap<string, string | undefined>
}

const NotesSchema = v.array(
  v.pipe(
    v.string(),
    v.parseJson(),
    v.object({
      path: v.string(),
      source: v.pipe(v.string(), v.startsWith('/')),
      sent: v.optional(v.string()),
    }),
  ),
)

/** The program is an argument, so that it also runs on a host of an older version. */
export const probeHost = async (
  docker: Docker,
  requests: PathRequests,
  { context: { signal }, probeProgram }: Pick<MountDeps, 'context' | 'probeProgram'>,
  pids: readonly number[] = [],
): Promise<HostPaths & MountFacts> => {
  const [image, program] = await Promise.all([
    findHelperImage(docker),
    probeProgram ?? readInstalledProgram(PROGRAM_FILE),
  ])
  const run = async (paths: readonly string[]) => {
    const Mounts = paths.map(toMount)
    const args = [
      ...Mounts.map(({ Source = '', Target }) => `${requests.get(Source)}:${Target}`),
      ...(pids.length > 0 ? ['self', ...pids].map((pid) => `mounts:${pid}`) : []),
    ]
    const helper = {
      purpose: PATH_HELPER,
      image,
      command: ['node', '-e', program, ...args],
      host: { Mounts, CapAdd: ['DAC_OVERRIDE'], ...(pids.length > 0 && { PidMode: 'host' }) },
    }
    const deadline = deadlineSignal(PROBE_TIMEOUT_MS, signal)
    const lines = args[0] ? (await runAttachedHelper(docker, helper, deadline)).split('\n') : []
    const values = args.map((_, index): unknown => JSON.parse(lines[index] ?? ''))
    const [own, ...tables] = v.parse(v.array(MountTableSchema), values.slice(paths.length))
    return {
      answers: new Map(paths.map((path, index) => [path, values[index]])),
      mountTables: new Map(pids.map((pid, index) => [pid, tables[index] ?? {}])),
      origins: new Map(Mounts.map(({ Source = '', Target }) => [Source, own?.[Target]])),
    }
  }
  const all = [...requests.keys()]
  const isVolume = all.every((name) => !name.startsWith('/'))
  const runOnExisting = async () => run(isVolume ? all : await listExistingPaths(docker, all))
  const { answers, ...mounts } = (await createsMissingPaths(docker))
    ? await runOnExisting()
    : await run(all).catch((error: unknown) =>
        isMissingPath(error) ? runOnExisting() : Promise.reject(error),
      )
  const [scans, notes] = [new Map<string, PathScan>(), [] as FolderNote[]]
  for (const [path, action] of requests) {
    if (action !== 'read') scans.set(path, v.parse(ScanSchema, answers.get(path) ?? MISSING))
    else notes.push(...parseNotes(path, answers.get(path) ?? []))
  }
  return { scans, notes, ...mounts }
}

const parseNotes = (folder: string, texts: unknown): FolderNote[] => {
  const { success, output } = v.safeParse(NotesSchema, texts)
  if (success) return output
  throw new Error(
    `a file in ${folder} is damaged; it says where the project's data is, so repair or remove it`,
  )
}
