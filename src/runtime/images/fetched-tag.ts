// An image that a host has fetched gets a tag of Serfnode's. That tells it from the user's images,
// keeps `docker image prune` away from it, and finds it on an engine that gives it another id.
import { splitTag } from '../../drivers/docker/image-ref.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'

export const FETCHED_REPOSITORY = 'serfnode-fetched'

export const fetchedTag = ({ image_id }: Pick<ImageIdentity, 'image_id'>): string =>
  `${FETCHED_REPOSITORY}:${image_id.replace(/^sha256:/, '').slice(0, 24)}`

/** Podman puts a registry before each name that has none. */
export const withoutDefaultRegistry = (name: string): string =>
  name.replace(/^(localhost|docker\.io(\/library)?)\//, '')

export const isFetchedTag = (name: string): boolean =>
  splitTag(withoutDefaultRegistry(name))[0] === FETCHED_REPOSITORY
