// What an archive of a service or project says about itself. docs/reference/archives.md has the format.
import * as v from 'valibot'
import { CommandError } from '../../../lib/command-error.ts'
import type { InferReadonly } from '../../../lib/described-schemas.ts'
import { isJsonObject } from '../../../lib/json-schemas.ts'
import { isInProject } from '../../../lib/replica-key.ts'
import { isAnonymousVolume } from '../../../runtime/labels.ts'
import {
  OmissionSchema,
  SetVolumeSchema,
  VolumeSetSchema,
} from '../../../spec/service/volume-sets.ts'

export const ARCHIVE_VERSION = 1

/** Serfnode's own labels would make a volume pass for a marker or a copy. */
export const isArchivedLabel = (key: string): boolean => !key.startsWith('io.serfnode.')

const ArchivedVolumeSchema = v.pipe(
  v.object({
    ...SetVolumeSchema.entries,
    labels: v.record(
      v.pipe(v.string(), v.check(isArchivedLabel, 'expected no label of Serfnode')),
      v.string(),
    ),
  }),
  v.check(
    ({ name, anonymous }) => !anonymous || isAnonymousVolume(name),
    'expected the name of an anonymous volume',
  ),
)

const ArchivedSetSchema = v.object({
  ...VolumeSetSchema.entries,
  /** Its name, since ids mean nothing in another cluster. */
  host: v.string(),
  arch: v.string(),
  volumes: v.pipe(v.array(ArchivedVolumeSchema), v.minLength(1)),
})

const ManifestSchema = v.object({
  version: v.literal(ARCHIVE_VERSION),
  project: v.string(),
  created: v.pipe(v.string(), v.isoTimestamp()),
  sets: v.pipe(v.array(ArchivedSetSchema), v.minLength(1)),
  omitted: v.array(OmissionSchema),
})

export type ArchivedVolume = InferReadonly<typeof ArchivedVolumeSchema>

export type ArchivedSet = InferReadonly<typeof ArchivedSetSchema>

export type ArchiveManifest = InferReadonly<typeof ManifestSchema>

/** In the order of their data. */
export const listArchivedNames = ({ sets }: Pick<ArchiveManifest, 'sets'>): string[] =>
  sets.flatMap(({ volumes }) => volumes.map(({ name }) => name))

const invalidError = (reason: string): CommandError =>
  new CommandError('failed', `the manifest of the archive is invalid: ${reason}`)

/** Throws CommandError. */
export const parseManifest = (text: string): ArchiveManifest => {
  const { success, output: json } = v.safeParse(v.pipe(v.string(), v.parseJson()), text)
  if (!success || !isJsonObject(json)) throw invalidError('it is no JSON object')
  if (typeof json['version'] === 'number' && json['version'] > ARCHIVE_VERSION)
    throw new CommandError(
      'failed',
      `the archive has the newer format ${json['version']}; update the serfnode command`,
    )
  const result = v.safeParse(ManifestSchema, json)
  if (!result.success)
    throw invalidError(
      `${v.getDotPath(result.issues[0])}: ${result.issues[0].message}`.slice(0, 200),
    )
  const manifest = result.output
  const names = listArchivedNames(manifest)
  if (new Set(names).size < names.length) throw invalidError('it has a volume twice')
  const owners = manifest.sets.flatMap(({ services, volumes }) => [
    ...services,
    ...volumes.map(({ service = '' }) => service),
  ])
  if (!owners.every((service) => isInProject(service, manifest.project)))
    throw invalidError('a volume belongs to no service of its project')
  return manifest
}
