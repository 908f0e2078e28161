// Reads the configs and secrets of a service, as the files that its containers get.

import { readdir, readFile, stat } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { sumBy } from 'es-toolkit'
import { CommandError } from '../../lib/command-error.ts'
import { decodeFile } from '../../lib/strings.ts'
import type { ComposeConfig, ComposeProject } from '../../spec/compose/model.ts'
import type { ComposeFileReference } from '../../spec/compose/model-parts.ts'
import type { ReplicaFile, ServiceSpec } from '../../spec/service/service-spec.ts'

/** The variables in which the config or secret with this label looks up its `environment`. */
type VariablesFor = (label: string) => Readonly<Record<string, string | undefined>>

/** `label` names it in messages: `secrets.db_password`. */
type FileEntry = {
  label: string
  target: string
  reference: ComposeFileReference
  definition: Pick<ComposeConfig, 'file' | 'content' | 'environment'>
}

/** `name` is relative to a source that is a folder, and empty for any other. */
type SourceFile = { name: string; content: Buffer; isProgram: boolean }

const MIB = 1024 * 1024
/** For one config or secret. Every host keeps it in memory, with its previous versions. */
const MAX_SOURCE_BYTES = 8 * MIB
/** Each file of a folder may become a mount. */
const MAX_FOLDER_ENTRIES = 200
/** In base64, a little less than a node accepts in one request. */
const MAX_ENCODED_BYTES = 16 * MIB - 64 * 1024

const DEFAULT_MODE = 0o444
const PROGRAM_MODE = 0o555

export const readServiceFiles = (
  project: ComposeProject,
  service: string,
  variables: VariablesFor,
  onRead?: (path: string) => void,
): Promise<ReplicaFile[]> => readEntries(listEntries(project, service), variables, onRead)

/** Only those with a `file`, which are the ones that Compose keeps up to date. */
export const readFilesFromDisk = (
  project: ComposeProject,
  service: string,
): Promise<ReplicaFile[]> => {
  const entries = listEntries(project, service)
  return readEntries(
    entries.filter(({ definition }) => definition.file !== undefined),
    () => ({}),
  )
}

/** For a secret that no container gets. The files of a folder are joined. */
export const readSecretText = async (
  project: ComposeProject,
  name: string,
  variables: VariablesFor,
): Promise<string> => {
  const entry = { label: `secrets.${name}`, definition: project.secrets?.[name] ?? {} }
  return (await readSource(entry, variables)).map(({ content }) => decodeFile(content)).join('\n')
}

export const checkTotalFileSize = (specs: readonly Pick<ServiceSpec, 'files'>[]): void => {
  const files = specs.flatMap((spec) => spec.files)
  if (sumBy(files, ({ content }) => content.length) <= MAX_ENCODED_BYTES) return
  throw new CommandError(
    'usage',
    'the configs and secrets of these services exceed 12 MiB together',
    {
      hint: 'each counts once for every service that uses it; mount the largest with volumes',
    },
  )
}

const listEntries = (project: ComposeProject, service: string): FileEntry[] =>
  (['configs', 'secrets'] as const).flatMap((kind) =>
    (project.services[service]?.[kind] ?? []).map((reference) => {
      const target = reference.target || reference.source
      const folder = kind === 'secrets' ? '/run/secrets/' : '/'
      return {
        label: `${kind}.${reference.source}`,
        target: target.startsWith('/') ? target : `${folder}${target}`,
        reference,
        definition: project[kind]?.[reference.source] ?? {},
      }
    }),
  )

const readEntries = async (
  entries: readonly FileEntry[],
  variables: VariablesFor,
  onRead?: (path: string) => void,
): Promise<ReplicaFile[]> => {
  const files = entries.map(async (entry) => {
    const { file } = entry.definition
    const read = await readSource(entry, variables)
    if (file) for (const { name } of read) onRead?.(join(file, name))
    return read.map((each) => toReplicaFile(entry, each))
  })
  return (await Promise.all(files)).flat()
}

const toReplicaFile = (
  { target, reference: { uid, gid, mode } }: FileEntry,
  { name, content, isProgram }: SourceFile,
): ReplicaFile => {
  const defaultMode = isProgram ? PROGRAM_MODE : DEFAULT_MODE
  return {
    path: name === '' ? target : posix.join(target, name),
    content: content.toString('base64'),
    uid: Number(uid) || 0,
    gid: Number(gid) || 0,
    mode: mode === undefined ? defaultMode : Number.parseInt(mode, 8),
  }
}

const readSource = async (
  {
    label,
    definition: { file = '', content, environment },
  }: Pick<FileEntry, 'label' | 'definition'>,
  variables: VariablesFor,
): Promise<SourceFile[]> => {
  const text = content ?? (environment === undefined ? undefined : variables(label)[environment])
  if (text !== undefined) return [{ name: '', content: Buffer.from(text), isProgram: false }]
  if (environment !== undefined) {
    throw new CommandError('usage', `${label}: the variable ${environment} is not set`)
  }
  return readPath(file, label).catch((error: NodeJS.ErrnoException) => {
    if (error instanceof CommandError) throw error
    throw new CommandError('usage', `${label}: read ${error.path ?? file}: ${error.code}`)
  })
}

/** A file, or all files below a folder in a stable order. Links are followed. */
const readPath = async (root: string, label: string): Promise<SourceFile[]> => {
  const refuse = (problem: string): never => {
    throw new CommandError('usage', `${label}: ${root} ${problem}`, {
      hint: 'mount it with volumes',
    })
  }
  const files: SourceFile[] = []
  const names = ['']
  let bytes = 0
  for (const name of names) {
    const path = join(root, name)
    const stats = await stat(path)
    if (stats.isDirectory()) {
      names.push(...(await readdir(path)).sort().map((entry) => posix.join(name, entry)))
      if (names.length > MAX_FOLDER_ENTRIES + 1)
        refuse(`has more than ${MAX_FOLDER_ENTRIES} entries`)
      continue
    }
    if (stats.isSocket()) refuse(name === '' ? 'is a socket' : `contains the socket ${name}`)
    bytes += stats.size
    if (bytes > MAX_SOURCE_BYTES) refuse(`is larger than ${MAX_SOURCE_BYTES / MIB} MiB`)
    const content = await readFile(path)
    files.push({ name, content, isProgram: isProgram(stats.mode, content) })
  }
  return files.length > 0 ? files : refuse('is a folder without files')
}

/** The content counts too, because some file systems mark every file as executable. */
const isProgram = (mode: number, content: Buffer): boolean =>
  (mode & 0o111) !== 0 &&
  ['#!', '\x7fELF'].some((magic) => content.subarray(0, 4).indexOf(magic) === 0)
