// Describes an image for a service's spec: which one it is, and on which processors it runs.
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import { parsePlatform } from '../../drivers/docker/platform.ts'
import { isInternalReference } from '../../runtime/images/release-tag.ts'
import type { ServiceImageInfo } from '../../spec/compose/service-spec.ts'
import type { DeployedImageView } from './cluster-images.ts'
import type { ImageUse } from './service-images.ts'

type ImageOrigin = {
  /** Its identity counts, so that a copy for another architecture is the same image. */
  deployed: DeployedImageView | undefined
  /** A service builds it, so no registry is relied on. */
  isBuildable: boolean
  /** Of all hosts. */
  architectures: readonly string[] | undefined
  docker: Pick<Docker, 'listArchitectures'>
  signal: AbortSignal
}

/** Asks the registry only if the hosts differ. Without an answer, a deployed image stays as it is. */
const isSingleArch = async (
  digest: string,
  { deployed, architectures = [], docker, signal }: ImageOrigin,
): Promise<boolean> => {
  if (architectures.length < 2) return false
  const offered = await docker.listArchitectures(digest, signal).catch(() => undefined)
  signal.throwIfAborted()
  if (!offered) return deployed?.is_single_arch ?? true
  return !architectures.every((arch) => offered.includes(arch))
}

export const toImageInfo = async (
  image: ImageInspect,
  { platform }: Pick<ImageUse, 'platform'>,
  origin: ImageOrigin,
): Promise<ServiceImageInfo> => {
  const { deployed, isBuildable, architectures = [] } = origin
  // containerd's image store lists a digest for every name of an image.
  const pulledAs = image.RepoDigests.find((digest) => !isInternalReference(digest))
  const digest = isBuildable ? undefined : (deployed?.image_digest ?? pulledAs)
  const arch = deployed?.image_arch ?? image.Architecture
  const isPinned = !platform && (digest === undefined || (await isSingleArch(digest, origin)))
  return {
    id: deployed?.image_id ?? image.Id,
    mark: deployed?.image_mark ?? imageFingerprint(image),
    arch,
    ...(platform && { platform: { name: platform, arch: parsePlatform(platform).arch || arch } }),
    ...(digest !== undefined && { digest }),
    ...(isPinned && architectures.length > 1 && { excludesSomeHosts: true }),
    variables: (image.Config.Env ?? []).map((variable) => variable.replace(/=.*/s, '')),
    volumes: Object.keys(image.Config.Volumes),
    ports: Object.keys(image.Config.ExposedPorts),
  }
}
