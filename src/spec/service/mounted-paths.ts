// What `up` has found out about the paths that a service mounts from its host.
import * as v from 'valibot'
import { StringListSchema } from '../../lib/json-schemas.ts'
import { ImageIdentitySchema } from './image-identity.ts'

export const MountedPathSchema = v.object({
  /** The absolute path on the hosts, as in the container's mounts. */
  source: v.string(),
  /** Such as `./data`, if the path belongs to the project. It is the same in every checkout. */
  path: v.optional(v.string()),
  /** A service of the project writes there. */
  is_data: v.optional(v.boolean()),
  is_file: v.optional(v.boolean()),
  /** It would have a `copy`, but is above the limits. */
  is_too_large: v.optional(v.boolean()),
  /** The ids of the hosts on which `source` itself is mounted. */
  hosts: StringListSchema,
  /** The ids of the hosts that were found to lack its content. */
  lacking: v.optional(StringListSchema),
  /** An image with its content, which all other hosts mount instead. */
  copy: v.optional(ImageIdentitySchema),
})

export type MountedPath = v.InferOutput<typeof MountedPathSchema>
