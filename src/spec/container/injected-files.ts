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

/** An entry of `configs` or `secrets` of a child. */
export type FileReference = {
  source: string
  target: string
  uid: number
  gid: number
  mode: number
}

/** The number of an owner or group. */
export const fileId = scalar<number>({
  expected: 'the number of a user or group',
  schema: { type: ['integer', 'string'], pattern: '^\\d{1,10}$' },
  parse: (found) => (/^\d{1,10}$/.test(found) ? Number(found) : undefined),
})

/** Rights in octal digits. */
export const fileMode = scalar<number>({
  expected: 'a mode such as 0440',
  schema: { type: ['integer', 'string'] },
  parse: (found) => {
    const [, octal] = /^(?:0o?)?([0-7]{3})$/.exec(found) ?? []
    return octal === undefined ? undefined : Number.parseInt(octal, 8)
  },
})

const fields: FieldSpecs<FileReference> = {
  source: { shape: sourceName, meaning: 'Its name at the top.', required: true },
  target: { shape: singleLine('a path', 4096), meaning: 'Where the child has it.' },
  uid: { shape: fileId, meaning: 'The owner.' },
  gid: { shape: fileId, meaning: 'The group.' },
  mode: { shape: fileMode, meaning: 'Who may read it; 0444 if absent.' },
}

const oneUse: ValueParser<Partial<FileReference>> = shortOrLong(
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
  located(oneUse),
)

type Kind = 'configs' | 'secrets'
type Uses = { [K in Kind]?: Located<Partial<FileReference>>[] }

/** The content of `configs:` and `secrets:`, and where to look for it. */
export type FileResolveContext = {
  /** The folder of serfnode.yml. */
  folder: string
  /** The node's environment; absent when there is no node yet, as in `validate`. */
  env?: Environment
  readBytes: (path: string) => Promise<Buffer>
  sources: Readonly<Record<Kind, ReadonlyMap<string, RawFileSource>>>
}

/** Where Docker Swarm puts them, and where a child finds them if it does not say where. */
const PLACES: Readonly<Record<Kind, string>> = { configs: '/', secrets: '/run/secrets' }

/** The files that a child is given. Those whose content only a node has are left out without one. */
export const resolveInjectedFiles = async (
  uses: Uses,
  around: FileResolveContext,
  /** Why a file at this path cannot be given. */
  whyNot: (path: string) => string | undefined,
): Promise<InjectedFile[]> => {
  const found: InjectedFile[] = []
  for (const kind of ['configs', 'secrets'] as const) {
    for (const { is, at: place } of uses[kind] ?? []) {
      const { source = '', target = source, uid = 0, gid = 0, mode = 0o444 } = is
      const written = around.sources[kind].get(source)
      if (written === undefined) {
        report(place, `there is no "${source}" under "${kind}:" beside "children:"`)
        continue
      }
      const content = await contentOf(written, { kind, key: source }, around)
      const path = posix.resolve(PLACES[kind], target)
      const why = whyNot(path)
      if (why !== undefined) report(place, `${path}: ${why}`)
      if (content !== undefined) found.push({ path, content, uid, gid, mode })
    }
  }
  return found
}

const IN_IMAGE =
  'the image is made with this file, and whoever has the image has the secret; better mount the file into the node and give its path there'

/** A config or secret that is `external` is where Docker Swarm mounts it. */
const pathOf = (
  { file, name }: Partial<FileSource>,
  { kind, key }: { kind: Kind; key: string },
): string => file ?? posix.join(PLACES[kind], name ?? key)

const contentOf = async (
  { source, at: place }: RawFileSource,
  { kind, key }: { kind: Kind; key: string },
  { folder, env, readBytes }: FileResolveContext,
): Promise<Buffer | undefined> => {
  if (source.content !== undefined) return Buffer.from(source.content)
  if (source.environment !== undefined) {
    if (env === undefined) return undefined
    const value = Object.hasOwn(env, source.environment) ? env[source.environment] : undefined
    if (value !== undefined) return Buffer.from(value)
    return report(place, `the variable ${source.environment} is not set in the node`)
  }
  const path = pathOf(source, { kind, key })
  const isOfNode = posix.isAbsolute(path)
  // What is absolute exists only in the node.
  if (env === undefined && isOfNode) return undefined
  if (kind === 'secrets' && !isOfNode) warn(place, IN_IMAGE)
  const file = isOfNode ? path : posix.join(folder, path)
  const { bytes, problem } = await tryReadBytes(file, readBytes)
  return bytes ?? report(place, `cannot read ${file}: ${problem}`)
}
