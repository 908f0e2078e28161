import * as v from 'valibot'
import { described } from '../../lib/described-schemas.ts'
import { COPIED_PATH_PATTERN } from '../../spec/service/copied-paths.ts'
import { SetVolumeSchema, VolumeSetSchema } from '../../spec/service/volume-sets.ts'
import { ShortStringSchema, TransferBodySchema } from './requests.ts'

export const SetSnapshotBodySchema = v.strictObject({
  ...TransferBodySchema.entries,
  volumes: v.pipe(
    described(
      v.array(
        v.union([SetVolumeSchema.entries.name, v.pipe(v.string(), v.regex(COPIED_PATH_PATTERN))]),
      ),
      'Names of volumes, and absolute paths of the host. That of a folder ends with a slash.',
    ),
    v.minLength(1),
  ),
  peers: described(
    v.array(ShortStringSchema),
    'The ids of the other hosts that get a request with this `id`. All copies are of one moment.',
  ),
})

export const SetImportBodySchema = v.strictObject({
  ...TransferBodySchema.entries,
  volumes: v.pipe(v.array(SetVolumeSchema), v.minLength(1)),
  constraints: v.optional(
    described(VolumeSetSchema.entries.constraints, 'They count if no service is deployed yet.'),
  ),
  dry_run: v.optional(v.boolean()),
})

export const SetImportResultSchema = v.strictObject({
  missing: described(
    v.array(v.string()),
    'The other volumes of the set, on a lost host. Nothing is replaced until they are imported too.',
  ),
  earlier: described(
    v.array(v.string()),
    'The incoming volumes of earlier imports that complete the set.',
  ),
})
