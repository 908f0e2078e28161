import * as v from 'valibot'
import { FiniteNumberSchema } from '../../lib/json-schemas.ts'
import { ImageIdentitySchema } from '../../spec/service/image-identity.ts'

const DeployedImageSchema = v.object({
  ...ImageIdentitySchema.entries,
  /** No registry is known to have it for other architectures. */
  is_single_arch: v.boolean(),
  /** The name of the host on which `up` gave the name this image. */
  host: v.string(),
  /** When it did, in Unix ms, raised above the time of the image before. */
  at: FiniteNumberSchema,
})

/** `image/PROJECT/NAME`: the image names that a service has used. */
export const ServiceImagesSchema = v.object({
  /** Of the last `up`. */
  current: v.array(DeployedImageSchema),
  /** Other names, the most recently used first. */
  earlier: v.array(DeployedImageSchema),
})
