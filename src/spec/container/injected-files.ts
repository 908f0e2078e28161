import { posix } from 'node:path'
import type { Environment, InjectedFile } from '../types.ts'
import { tryReadBytes } from '../yaml/read-file.ts'
import { singleLine } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  type Located,
  listOf,
  located,
  readFields,
  scalar,
  shortOrLong,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { report, warn } from '../yaml/yaml-value.ts'
import { type FileSource, type RawFileSource, sourceName } from './file-sources.ts'

/** An entry of a child's `configs` or `secrets`. */
export type FileReference = {
  source: string
  target: string
  uid: number
  gid: number
  mode: number
}

/** A numeric user or group id. */
export const fileId = scalar<number>({
  expected: 'a numeric user or group id',
  schema: { type: ['integer', 'string'], pattern: '^\\d{1,10}$' },
  parse: (text) => (/^\d{1,10}$/.test(text) ? Number(text) : undefined),
})

/** Permission bits in octal. */
export const fileMode = scalar<number>({
  expected: 'a mode such as 0440',
  schema: { type: ['integer', 'string'] },
  parse: (text) => {
    const [, octal] = /^(?:0o?)?([0-7]{3})$/.exec(text) ?? []
    return octal === undefined ? undefined : Number.parseInt(octal, 8)
  },
})

const fields: FieldSpecs<FileReference> = {
  source: {
    parser: sourceName,
    description: 'The name under the top-level `configs:` or `secrets:`.',
    required: true,
  },
  target: { parser: singleLine('a path', 4096), description: 'The path in the child.' },
  uid: { parser: fileId, description: 'The user id that owns the file.' },
  gid: { parser: fileId, description: 'The group id that owns the file.' },
  mode: { parser: fileMode, description: 'The permissions. Defaults to 0444.' },
}

const fileReference: ValueParser<Partial<FileReference>> = shortOrLong(
  { ...sourceName, read: (value) => sourceOnly(sourceName.read(value)) },
  {
    expected: sourceName.expected,
    schema: fieldsSchema(fields),
    read: (value) => readFields<FileReference>(value, fields),
  },
)

const sourceOnly = (source: string | undefined): Partial<FileReference> | undefined =>
  source === undefined ? undefined : { source }

export const fileReferences: ValueParser<Located<Partial<FileReference>>[]> = listOf(
  located(fileReference),
)

type FileKind = 'configs' | 'secrets'
type FileReferences = { [K in FileKind]?: Located<Partial<FileReference>>[] }

/** The top-level `configs:` and `secrets:`, and the means to read their content. */
export type FileResolveContext = {
  /** The folder of serfnode.yml. */
  folder: string
  /** The node's environment. Absent if no node is running, as in `serfnode validate`. */
  env?: Environment
  readBytes: (path: string) => Promise<Buffer>
  sources: Readonly<Record<FileKind, ReadonlyMap<string, RawFileSource>>>
}

/** Where Docker Swarm mounts these files, which is also the default location in a child. */
const DEFAULT_FOLDERS: Readonly<Record<FileKind, string>> = {
  configs: '/',
  secrets: '/run/secrets',
}

/**
 * Reads a child's configs and secrets. Without a running node, those that only it can read are
 * skipped.
 */
export const resolveInjectedFiles = async (
  references: FileReferences,
  context: FileResolveContext,
): Promise<InjectedFile[]> => {
  const files: InjectedFile[] = []
  for (const kind of ['configs', 'secrets'] as const) {
    for (const { parsed, at } of references[kind] ?? []) {
      const { source = '', target = source, uid = 0, gid = 0, mode = 0o444 } = parsed
      const declared = context.sources[kind].get(source)
      if (declared === undefined) {
        report(at, `there is no "${source}" under "${kind}:" at the top level`)
        continue
      }
      const content = await readContent(declared, { kind, key: source }, context)
      const path = posix.resolve(DEFAULT_FOLDERS[kind], target)
      const inNode = pathInNode(declared.source, { kind, key: source })
      if (content === undefined) continue
      files.push({ path, content, ...(inNode !== undefined && { source: inNode }), uid, gid, mode })
    }
  }
  return files
}

const SECRET_IN_IMAGE =
  'this file is copied into the image, so anybody with the image has the secret; mount the file into the node instead and use its path there'

/** An `external` config or secret is read from where Docker Swarm mounts it. */
const sourcePath = (
  { file, name }: Partial<FileSource>,
  { kind, key }: { kind: FileKind; key: string },
): string => file ?? posix.join(DEFAULT_FOLDERS[kind], name ?? key)

/** Undefined if the content is inline, in a variable, or part of the image. */
const pathInNode = (
  source: Partial<FileSource>,
  entry: { kind: FileKind; key: string },
): string | undefined => {
  if (source.content !== undefined || source.environment !== undefined) return undefined
  const path = sourcePath(source, entry)
  return posix.isAbsolute(path) ? path : undefined
}

const readContent = async (
  { source, at }: RawFileSource,
  { kind, key }: { kind: FileKind; key: string },
  { folder, env, readBytes }: FileResolveContext,
): Promise<Buffer | undefined> => {
  if (source.content !== undefined) return Buffer.from(source.content)
  if (source.environment !== undefined) {
    if (env === undefined) return undefined
    const value = Object.hasOwn(env, source.environment) ? env[source.environment] : undefined
    if (value !== undefined) return Buffer.from(value)
    return report(at, `the variable ${source.environment} is not set in the node`)
  }
  const path = sourcePath(source, { kind, key })
  const isInNode = posix.isAbsolute(path)
  // An absolute path can only be read inside a running node.
  if (env === undefined && isInNode) return undefined
  if (kind === 'secrets' && !isInNode) warn(at, SECRET_IN_IMAGE)
  const file = isInNode ? path : posix.join(folder, path)
  const { bytes, problem } = await tryReadBytes(file, readBytes)
  return bytes ?? report(at, `cannot read ${file}: ${problem}`)
}
