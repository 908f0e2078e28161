// The volumes that are exported and restored together, as the API and an archive's manifest describe them.
import * as v from 'valibot'
import { described, describedString, type InferReadonly } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { VolumeNameSchema } from './folder-conversion.ts'
import { isServiceKey } from './schema.ts'

const ServiceKeySchema = v.pipe(
  describedString('`PROJECT/NAME`'),
  v.check(isServiceKey, 'expected PROJECT/NAME'),
)

export const SetVolumeSchema = v.strictObject({
  name: VolumeNameSchema,
  service: v.optional(ServiceKeySchema),
  anonymous: v.optional(
    described(
      v.strictObject({
        number: CountSchema,
        target: v.pipe(v.string(), v.regex(/^\/.{0,4095}$/)),
        by_image: v.boolean(),
      }),
      'The replica that mounts it, and where.',
    ),
  ),
})

export const VolumeSetSchema = v.strictObject({
  services: v.array(ServiceKeySchema),
  images: v.array(v.string()),
  host: describedString('The id of the host that has the data.'),
  constraints: v.array(v.strictObject({ key: v.string(), is: v.boolean(), value: v.string() })),
  is_pinned: described(v.boolean(), 'A service uses a path or device of the host where `up` ran.'),
  volumes: v.array(SetVolumeSchema),
  replicated: v.optional(
    describedString('The key of its one volume, if that is replicated. `host` has it mounted.'),
  ),
})

export const OmissionSchema = v.strictObject({ service: ServiceKeySchema, what: v.string() })

const UnsavedDataSchema = v.strictObject({
  ...OmissionSchema.entries,
  name: describedString('What `volume export --without` calls it.'),
  owner: v.optional(described(ServiceKeySchema, 'An archive of that service accounts for it.')),
})

export const VolumeSetsSchema = v.strictObject({
  sets: v.array(VolumeSetSchema),
  omitted: described(v.array(OmissionSchema), 'The data that is in no set.'),
  unsaved: v.optional(
    described(
      v.array(UnsavedDataSchema),
      'Those of `omitted` that hold data. Absent from 1.18.0 and older.',
    ),
  ),
  architectures: described(v.record(v.string(), v.string()), 'By the id of a host.'),
})

export type SetVolume = InferReadonly<typeof SetVolumeSchema>

export type VolumeSet = InferReadonly<typeof VolumeSetSchema>

export type Omission = InferReadonly<typeof OmissionSchema>

export type UnsavedData = InferReadonly<typeof UnsavedDataSchema>

export type VolumeSets = InferReadonly<typeof VolumeSetsSchema>
