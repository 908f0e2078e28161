// Decides what `serfnode upgrade` does on each host, and which image it takes. Pure.

import type { ContainerInspect, ImageInspect } from '../../drivers/docker/client.ts'
import { isSwarmTask } from '../../runtime/labels.ts'
import { isNewerVersion } from '../../spec/versions/version-floor.ts'
import {
  type BuildIdentity,
  buildIdentityOf,
  isSameBuild,
  packagesFetchedAt,
} from '../base-image/build-identity.ts'

/** `packagesAt`: when its Debian packages were fetched, in Unix ms. */
export type DatedImage = ImageInspect & { packagesAt: number }

/** What a host's engine has of Serfnode. */
export type Installation = {
  arch: string
  node: ContainerInspect & Pick<DatedImage, 'packagesAt'>
  /** The image that is named `serfnode`. */
  tagged: ImageInspect | undefined
  /** That one, the node's, and those that were sent or loaded for an upgrade. */
  images: readonly DatedImage[]
  /** The id of the router's image. */
  routerImage: string | undefined
  /** A killed replacement has left the backup of a node. */
  hasBackup: boolean
  /** The helper of another command is at work. */
  isUpgrading: boolean
}

export type UpgradeTarget = BuildIdentity & {
  /** Debian's packages must have been fetched since then, in Unix ms. */
  packagesSince: number
  renewsRouters: boolean
}

/** What is to be replaced. Neither, if the host is up to date. */
export type UpgradeSteps = { node: boolean; router: boolean }

const STOCK_IMAGE = /^(docker\.io\/library\/|localhost\/)?serfnode(:[\w.-]+)?$/

/** Why this command cannot replace the node, with the next step. */
export const findUpgradeObstacle = (
  { node, tagged }: Pick<Installation, 'node' | 'tagged'>,
  version: string,
): string | undefined => {
  const newer = [node, tagged ?? node]
    .map((each) => buildIdentityOf(each).version)
    .find((installed) => isNewerVersion(installed, version))
  if (newer) return `it has Serfnode ${newer}, which is newer than this command; install ${newer}`
  if (isSwarmTask(node.Config.Labels))
    return 'Docker Swarm runs its node; give that service the new image with docker service update'
  if (!STOCK_IMAGE.test(node.Config.Image))
    return `its node runs your image ${node.Config.Image}; build that on Serfnode ${version}, and replace the node as you started it`
  return node.HostConfig.AutoRemove
    ? 'its node was started with --rm, so a failed upgrade could not be undone; start it without --rm'
    : undefined
}

/** `--routers` trusts only the label: without it, the packages of the base image were not upgraded. */
export const meetsTarget = (
  subject: Installation['node'] | DatedImage,
  target: UpgradeTarget,
): boolean =>
  isSameBuild(buildIdentityOf(subject), target) &&
  (target.renewsRouters ? packagesFetchedAt(subject) : subject.packagesAt) >= target.packagesSince

/** The image may still be older than the node: the command inside an image cannot rebuild it. */
export const isUpgradeFor = (node: ContainerInspect, image: ImageInspect): boolean =>
  image.Id !== node.Image &&
  !isNewerVersion(buildIdentityOf(node).version, buildIdentityOf(image).version)

/** Whether the image `serfnode` has changed under a node that was started from it. */
export const lagsBehindImage = ({
  node,
  tagged,
}: {
  node: ContainerInspect
  tagged: Installation['tagged']
}): boolean =>
  tagged !== undefined && STOCK_IMAGE.test(node.Config.Image) && isUpgradeFor(node, tagged)

export const hasOlderRouter = ({ node, routerImage }: Installation): boolean =>
  routerImage !== undefined && routerImage !== node.Image

export const planSteps = (host: Installation, target: UpgradeTarget): UpgradeSteps => {
  const node = !meetsTarget(host.node, target) || lagsBehindImage(host) || host.hasBackup
  const renewsRouter = target.renewsRouters && host.routerImage !== undefined
  return { node, router: renewsRouter && (node || hasOlderRouter(host)) }
}

const losesPackages = (
  { arch, node }: Pick<Installation, 'arch' | 'node'>,
  image: DatedImage,
): boolean => arch === image.Architecture && image.packagesAt < node.packagesAt

/**
 * Of the fitting images on all hosts, the one with the latest packages, unless the node of a receiver
 * with that processor has later ones. Undefined: it must be built.
 */
export const chooseImage = <Host extends { installation: Pick<Installation, 'images'> }>(
  hosts: readonly Host[],
  arch: string,
  target: UpgradeTarget,
  receivers: readonly { installation: Pick<Installation, 'arch' | 'node'> }[],
): { holder: Host; image: DatedImage } | undefined =>
  hosts
    .flatMap((holder) => holder.installation.images.map((image) => ({ holder, image })))
    .filter(({ image }) => image.Architecture === arch && meetsTarget(image, target))
    .filter(
      ({ image }) => !receivers.some(({ installation }) => losesPackages(installation, image)),
    )
    .sort(
      ({ image: a }, { image: b }) =>
        b.packagesAt - a.packagesAt || Date.parse(b.Created) - Date.parse(a.Created),
    )[0]
