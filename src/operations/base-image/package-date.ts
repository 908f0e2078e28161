// When the Debian packages of an image of Serfnode were fetched. Its own date does not tell, because
// the layer with the packages may come from the build cache.

import type { ContainerInspect, Docker, ImageHistoryEntry } from '../../drivers/docker/client.ts'
import { DAY_MS } from '../../lib/time.ts'
import { packagesFetchedAt } from './build-identity.ts'

/** With older packages, `doctor` warns and `upgrade` builds a new image. */
export const MAX_PACKAGE_AGE_MS = 30 * DAY_MS

type Dated = { Created: string; Config: { Labels: Record<string, string> } }

/** An image that is built on ours may install other packages later. */
const installsOurPackages = ({ CreatedBy }: ImageHistoryEntry): boolean =>
  /apt-get install.*\bhaproxy\b/s.test(CreatedBy)

/** In Unix ms; 0 if nothing tells. `history` has the latest step first. */
export const findPackageDate = (image: Dated, history: readonly ImageHistoryEntry[]): number =>
  packagesFetchedAt(image) ||
  (history.findLast(installsOurPackages)?.Created ?? 0) * 1000 ||
  Date.parse(image.Created) ||
  0

export const readPackageDate = async (
  docker: Pick<Docker, 'imageHistory'>,
  image: Dated & { Id: string },
): Promise<number> =>
  packagesFetchedAt(image) || findPackageDate(image, await docker.imageHistory(image.Id))

/** containerd's image store may have deleted the image of a running container. */
export const readContainerPackageDate = async (
  docker: Pick<Docker, 'inspectImage' | 'imageHistory'>,
  container: ContainerInspect,
): Promise<number> => {
  const image = await docker.inspectImage(container.Image)
  return image ? readPackageDate(docker, image) : findPackageDate(container, [])
}
