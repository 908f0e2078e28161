import { CommandError } from '../../lib/command-error.ts'
import { isSupportedArch, SERFNODE_IMAGE } from '../base-image/base-image.ts'
import { type BuildIdentity, isSameBuild } from '../base-image/build-identity.ts'

/** An image of Serfnode. `arch` is Docker's name, such as `arm64`. */
export type ImageBuild = BuildIdentity & { arch: string; packagesAt?: number }

export type HostImageFacts = {
  host: { name: string; arch: string }
  /** `serfnode` on this engine. The new host gets the same build. */
  local: ImageBuild
  /** `serfnode:ARCH` on this engine. */
  variant?: ImageBuild | undefined
  /** `serfnode` on the new host. */
  remote?: ImageBuild | undefined
  /** The version that this installation can build; none inside the image. */
  buildableVersion?: string | undefined
}

export type HostImageSource = 'local' | 'variant' | 'remote' | 'build'

/** Where a new host gets an image that its processor runs. Throws CommandError if from nowhere. */
export const chooseHostImage = (facts: HostImageFacts): HostImageSource => {
  const { host, local, variant, remote, buildableVersion } = facts
  const fits = (image: ImageBuild | undefined): boolean =>
    image?.arch === host.arch && isSameBuild(image, local)
  // `upgrade` may have given it newer packages than this engine has.
  if (fits(remote) && (remote?.packagesAt ?? 0) > (local.packagesAt ?? 0)) return 'remote'
  if (fits(local)) return 'local'
  if (!isSupportedArch(host.arch)) throw unsupportedProcessor(host)
  if (fits(variant)) return 'variant'
  if (fits(remote)) return 'remote'
  if (buildableVersion === local.version) return 'build'
  throw new CommandError(
    'failed',
    `add ${host.name}: it is ${host.arch}, and this build of ${SERFNODE_IMAGE} ${local.version} exists only for ${local.arch}`,
    {
      hint: `run this with an installed serfnode ${local.version}, which builds the image there\nor load the same build for ${host.arch} into this engine, as ${variantName(host.arch)}`,
    },
  )
}

export const variantName = (arch: string): string => `${SERFNODE_IMAGE}:${arch}`

export const unsupportedProcessor = ({ name, arch }: HostImageFacts['host']): CommandError =>
  new CommandError('failed', `add ${name}: it is ${arch}, and Serfnode runs on amd64 and arm64`, {
    hint: 'if its processor is one of these, as in a Raspberry Pi 3 or newer, install a 64-bit system',
  })
