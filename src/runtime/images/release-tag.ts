// The image of a release that was built or pulled on a host gets a second tag there. Without it,
// containerd's image store deletes the image as soon as a build takes its name, even while a
// container runs from it, and on any engine `docker image prune` does.
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { FETCHED_REPOSITORY, fetchedTag, withoutDefaultRegistry } from './fetched-tag.ts'

const RELEASE_REPOSITORY = 'serfnode-release'

export const releaseTag = (identity: Pick<ImageIdentity, 'image_id'>): string =>
  fetchedTag(identity).replace(FETCHED_REPOSITORY, RELEASE_REPOSITORY)

const repositoryOf = (reference: string): string =>
  withoutDefaultRegistry(reference).replace(/[:@][^/]*$/, '')

export const isReleaseTag = (name: string): boolean => repositoryOf(name) === RELEASE_REPOSITORY

/** Whether a tag or digest is one that only Serfnode gives, and so is in no registry. */
export const isInternalReference = (reference: string): boolean =>
  [RELEASE_REPOSITORY, FETCHED_REPOSITORY].includes(repositoryOf(reference))
