import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { LABEL } from '../../runtime/labels.ts'
import { isNewerVersion } from '../../spec/versions/version-floor.ts'
import { hashImageInputs, listImageFiles } from './image-files.ts'
import { readNodePin } from './node-runtime.ts'

export const CONTENT_LABEL = 'io.serfnode.content'
/** When `upgrade` fetched Debian's packages for an image. */
export const PACKAGES_LABEL = 'io.serfnode.packages'

/** Identifies a build of Serfnode, alike on every machine, processor and base image. */
export type BuildIdentity = {
  version: string
  /** The hash of the files that the image is built from. The oldest images have none. */
  content?: string | undefined
}

/** `root` is a checkout with its bundles, or an installed package. */
export const readBuildIdentity = async (
  root: string,
): Promise<{ version: string; content: string }> => {
  const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'))
  return {
    version,
    content: await hashImageInputs(await listImageFiles(root), await readNodePin(root)),
  }
}

/** Of an image, or of a container, which inherits the labels. */
export const buildIdentityOf = ({
  Config,
}: {
  Config: { Labels: Record<string, string> }
}): BuildIdentity => ({
  version: Config.Labels[LABEL.image] ?? '',
  content: Config.Labels[CONTENT_LABEL],
})

/** In Unix ms; 0 without the label. `package-date.ts` also dates such an image. */
export const packagesFetchedAt = ({ Config }: Parameters<typeof buildIdentityOf>[0]): number =>
  Date.parse(Config.Labels[PACKAGES_LABEL] ?? '') || 0

export const isSameBuild = (a: BuildIdentity, b: BuildIdentity): boolean =>
  a.version === b.version && a.content === b.content

/** Whether `build` is a newer version than `existing`, or a changed build of the same version. */
export const supersedesBuild = (build: BuildIdentity, existing: BuildIdentity): boolean =>
  build.version === existing.version
    ? build.content !== existing.content
    : isNewerVersion(build.version, existing.version)
