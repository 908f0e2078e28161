import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import type { ApiBody } from '../schema/components.ts'

/** What the API needs from a host for its images. */
export type ImagesApi = {
  /** What these names stand for in the cluster. Names that were never deployed are left out. */
  resolve(names: readonly string[]): Promise<ApiBody<'DeployedImages'>>
  /** Resolves when the note is on disk. */
  noteObtained(images: ApiBody<'ObtainedImages'>['images']): Promise<void>
  fetch(identity: ImageIdentity, signal: AbortSignal): Promise<void>
  lendLogins(logins: ApiBody<'ImageLogins'>['logins']): void
  findLentLogin(digest: string): ApiBody<'RegistryLogin'> | undefined
  /** Undefined if this host does not have the image. */
  saveImage(
    id: string,
    omission: { count: number; keepsNames: boolean },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Buffer> | undefined>
}
