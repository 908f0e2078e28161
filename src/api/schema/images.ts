import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'

const NameSchema = v.pipe(v.string(), v.regex(/^[\w][\w.:@/[\]-]{0,511}$/))

export const ImageNamesBodySchema = v.strictObject({
  names: described(v.array(v.string()), 'Image names, as in a Compose file.'),
})

export const DeployedImagesSchema = v.strictObject({
  architectures: described(v.array(v.string()), 'Those of all hosts, such as `amd64`.'),
  images: v.array(
    v.strictObject({
      image: describedString('The name. The other `image_` fields are those of a service spec.'),
      image_id: v.string(),
      image_mark: v.string(),
      image_digest: v.optional(v.string()),
      image_platform: v.optional(v.string()),
      image_arch: v.optional(v.string()),
      is_single_arch: described(v.boolean(), 'It is not known to exist for other architectures.'),
      host: describedString('The name of the host from which it was deployed.'),
      is_overridden: described(v.boolean(), 'A user has set the name on this host since.'),
    }),
  ),
})

const IdSchema = v.pipe(v.string(), v.regex(/^(sha256:)?[0-9a-f]{64}$/))

export const ObtainedImagesBodySchema = v.strictObject({
  images: v.pipe(
    v.array(
      v.strictObject({
        id: IdSchema,
        name: v.optional(described(NameSchema, 'The name that the command has given to it.')),
        is_new: described(v.boolean(), 'The engine did not have this id before.'),
        is_for_deploy: described(v.boolean(), 'False: it stays until a release has used it.'),
        stage_of: v.optional(described(IdSchema, 'The image whose build has left this one.')),
      }),
    ),
    v.maxLength(1_000),
  ),
})

export const ImageFetchBodySchema = v.strictObject({
  image: described(NameSchema, 'The name. The other fields are those of a service spec.'),
  image_id: IdSchema,
  image_mark: NameSchema,
  image_arch: v.optional(NameSchema),
})

export const RegistryLoginSchema = v.union([
  v.strictObject({ username: v.string(), password: v.string() }),
  v.strictObject({ identitytoken: v.string() }),
])

export const ImageLoginsBodySchema = v.strictObject({
  logins: v.pipe(
    v.array(v.strictObject({ digest: NameSchema, login: RegistryLoginSchema })),
    v.maxLength(1_000),
  ),
})
