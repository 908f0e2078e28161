// What `up` has found out about the paths that a service mounts from its host.

import * as v from 'valibot'
import type { HostConfig } from '../../drivers/docker/container-types.ts'
import { StringListSchema } from '../../lib/json-schemas.ts'
import { parseBind } from '../container/parse-bind.ts'
import type { ImageIdentity } from './image-identity.ts'

export const ContentHashSchema = v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/))

export const MountedPathSchema = v.object({
  /** The absolute path on the hosts, as in the container's mounts. */
  source: v.string(),
  /** Such as `./data`, if the Compose file has it as a relative path. It is the same in every checkout. */
  path: v.optional(v.string()),
  /** A service of the project writes there. */
  is_data: v.optional(v.boolean()),
  is_file: v.optional(v.boolean()),
  /** It would have a `copy`, but is above the limits. */
  is_too_large: v.optional(v.boolean()),
  /** It has content, or a service is to write some, so no other host may create an empty folder in its place. */
  has_content: v.optional(v.boolean()),
  /** The ids of the hosts on which `source` itself is mounted. */
  hosts: StringListSchema,
  /** The ids of the hosts that were found to lack its content. */
  lacking: v.optional(StringListSchema),
  /** The id of the host on which the project keeps it, wherever `up` runs. */
  home: v.optional(v.string()),
  /** The hash of its content. All but `hosts` mount a copy of that instead. */
  copy: v.optional(ContentHashSchema),
})

export type MountedPath = v.InferOutput<typeof MountedPathSchema>

type PathUser = { paths?: readonly MountedPath[] | undefined }

/** The paths of which a replica on this host mounts the copy. */
export const copiesUsedOn = ({ paths = [] }: PathUser, hostId: string): MountedPath[] =>
  paths.filter(({ copy, hosts }) => copy !== undefined && !hosts.includes(hostId))

/**
 * The spec as one host runs it. A path keeps its `copy` only if the host mounts that, and
 * `has_content` only if the engine must not create it. As in Compose, it may create a data folder
 * again that a user has deleted on its own host.
 */
export const withPathsOfHost = <Spec extends PathUser>(spec: Spec, hostId: string): Spec => {
  const localize = ({ copy, has_content, ...path }: MountedPath): MountedPath =>
    copy && has_content ? { ...path, has_content } : path
  const paths = spec.paths?.map((path) => (path.hosts.includes(hostId) ? localize(path) : path))
  return paths ? { ...spec, paths } : spec
}

const COPY_ID_PREFIX = 'files:'

export const copyId = (hash: string): string => `${COPY_ID_PREFIX}${hash}`

/** Hosts fetch, await and retain a copy as they do an image, so it has such an identity. */
export const specCopies = ({ paths = [] }: PathUser): ImageIdentity[] =>
  paths.flatMap(({ source, path = source, copy }) =>
    copy ? { image: path, image_id: copyId(copy), image_mark: copy } : [],
  )

export const isCopyIdentity = ({ image_id }: ImageIdentity): boolean =>
  image_id.startsWith(COPY_ID_PREFIX)

/** `image shop-web` or `files ./static`. An entry of a host's `fetching` begins with this. */
export const describeIdentity = (identity: ImageIdentity): string =>
  `${isCopyIdentity(identity) ? 'files' : 'image'} ${identity.image}`

export const isFetchOf = (description: string, identity: ImageIdentity): boolean =>
  `${description} `.startsWith(`${describeIdentity(identity)} `)

export const listBindMounts = ({ Binds, Mounts = [] }: HostConfig) => [
  ...(Binds ?? []).map((bind) => {
    const { source, target, isReadOnly } = parseBind(bind)
    return { source, target, isWritable: !isReadOnly }
  }),
  ...Mounts.flatMap(({ Type, Source: source = '', Target: target, ReadOnly }) =>
    Type === 'bind' ? { source, target, isWritable: !ReadOnly } : [],
  ),
]
