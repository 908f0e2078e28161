// A mounted folder that `serfnode volume convert` turns into a volume, as it is stored and in the API.

import * as v from 'valibot'
import { described, describedString, type InferReadonly } from '../../lib/described-schemas.ts'
import type { NextStep } from '../../lib/steps.ts'
import { shellQuote } from '../../lib/strings.ts'
import { listBindMounts } from './mounted-paths.ts'
import type { ServiceSpec } from './service-spec.ts'
import { parseCopyName, TRANSFER_ID_PATTERN, VOLUME_NAME_PATTERN } from './volume-copies.ts'

export const VolumeNameSchema = v.pipe(
  v.string(),
  v.regex(VOLUME_NAME_PATTERN),
  v.check((name) => !parseCopyName(name), 'expected a volume, and not one of its copies'),
)

const requestEntries = {
  id: v.pipe(v.string(), v.regex(TRANSFER_ID_PATTERN)),
  project: v.string(),
  source: describedString('The absolute path of the folder.'),
  path: v.optional(describedString('Such as `./data`, if the folder belongs to the project.')),
  volume: VolumeNameSchema,
  key: described(VolumeNameSchema, 'The name of the volume in the Compose file.'),
}

export const ConversionRequestSchema = v.strictObject({
  ...requestEntries,
  dry_run: v.optional(v.boolean()),
})

export const StoredConversionSchema = v.object({
  ...requestEntries,
  host: describedString('The id of the host that has the folder.'),
  mounts: v.array(v.object({ service: v.string(), target: v.string(), subpath: v.string() })),
  phase: v.picklist(['copying', 'stopping', 'committing', 'done', 'failed']),
  switched: described(v.array(v.string()), 'The services that `up` has given the volume.'),
  total_bytes: v.optional(v.number()),
  copied_bytes: v.optional(v.number()),
  fingerprint: v.optional(describedString('Of the folder, as it was copied.')),
  error: v.optional(v.string()),
})

export const ConversionSchema = v.strictObject(StoredConversionSchema.entries)

export type ConversionRequest = InferReadonly<typeof ConversionRequestSchema>

/** `conversion/VOLUME`: written by its host until it has ended, and then by users' commands. */
export type FolderConversion = InferReadonly<typeof ConversionSchema>

export type Folder = Pick<FolderConversion, 'source' | 'path'>

export const folderName = ({ path, source }: Folder): string => path ?? source

export const isSameFolder = (a: Folder, b: Folder): boolean =>
  findSubpath(a.source, b.source) === '' || (a.path !== undefined && a.path === b.path)

export const isConverting = ({ phase }: FolderConversion): boolean =>
  phase !== 'done' && phase !== 'failed'

/** The volume is complete, and no service has been deployed with it. */
export const awaitsUp = ({ phase, switched }: FolderConversion): boolean =>
  phase === 'done' && switched.length === 0

/** Empty for the folder itself, and undefined for a path outside it. */
export const findSubpath = (folder: string, path: string): string | undefined => {
  const split = (text: string) => text.split(/[/\\]/).filter((part) => part && part !== '.')
  const [outer, inner] = [split(folder), split(path)]
  const rest = inner.slice(outer.length)
  const isInside = outer.every((part, index) => part === inner[index]) && !rest.includes('..')
  return isInside ? rest.join('/') : undefined
}

export const listBinds = ({ host, paths }: ServiceSpec) =>
  listBindMounts(host).map((bind) => {
    const { path, copy } = paths?.find(({ source }) => source === bind.source) ?? {}
    return { ...bind, path, hasCopy: copy !== undefined }
  })

/** The mounts of the folder and of its parts, from whichever checkout the spec comes. */
export const listFolderMounts = (spec: ServiceSpec, folder: Folder) =>
  listBinds(spec).flatMap((bind) => {
    const subpath =
      findSubpath(folder.source, bind.source) ??
      (folder.path && bind.path ? findSubpath(folder.path, bind.path) : undefined)
    return subpath === undefined ? [] : { ...bind, subpath }
  })

/** With the folder as one word of a shell. */
export const toConvertStep = (text: string, folder: Folder, ...args: string[]): NextStep => ({
  text,
  command: `serfnode volume convert ${[folderName(folder), ...args].map(shellQuote).join(' ')}`,
})
