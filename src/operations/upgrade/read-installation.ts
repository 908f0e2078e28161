import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { backupSuffix, listNodes } from '../../connect/nodes/nodes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { ROUTER_NAME, ROUTER_VERSION_LABEL } from '../../network/router/router-container.ts'
import { LABEL } from '../../runtime/labels.ts'
import { SERFNODE_IMAGE } from '../base-image/base-image.ts'
import { readContainerPackageDate, readPackageDate } from '../base-image/package-date.ts'
import { findBackups } from '../replace-node/leftovers.ts'
import type { DatedImage, Installation } from './plan-upgrade.ts'

/** The name of the new image until a node runs it. Until then, `serfnode` stays the old one. */
export const STAGED_IMAGE = `${SERFNODE_IMAGE}:upgrade`

/** The container that upgrades a host. */
export const UPGRADER_NAME = 'serfnode-upgrade'

const IMAGE_NAMES = [SERFNODE_IMAGE, STAGED_IMAGE]

export const readInstallation = async (docker: Docker, hostName: string): Promise<Installation> => {
  // First, so that all else is final if it has ended.
  const isUpgrading = await isUpgraderRunning(docker)
  const node = await requireHostNode(docker, hostName)
  const [{ Arch: arch }, router, nodes, packagesAt, images] = await Promise.all([
    docker.version(),
    findRouter(docker),
    listNodes(docker),
    readContainerPackageDate(docker, node),
    Promise.all([...IMAGE_NAMES, node.Image].map((name) => inspectDated(docker, name))),
  ])
  return {
    arch,
    node: { ...node, packagesAt },
    tagged: images[0],
    images: images.filter((image) => image !== undefined),
    routerImage: router?.Image,
    hasBackup: findBackups(nodes, originalName(node)).length > 0,
    isUpgrading,
  }
}

const inspectDated = async (docker: Docker, name: string): Promise<DatedImage | undefined> => {
  const image = await docker.inspectImage(name)
  return image && { ...image, packagesAt: await readPackageDate(docker, image) }
}

export const isUpgraderRunning = async (docker: Docker): Promise<boolean> => {
  const container = await inspectIfExists(docker, UPGRADER_NAME)
  return container?.State.Running === true && LABEL.helper in container.Config.Labels
}

export const findRouter = async (docker: Docker): Promise<ContainerInspect | undefined> => {
  const container = await inspectIfExists(docker, ROUTER_NAME)
  return container && ROUTER_VERSION_LABEL in container.Config.Labels ? container : undefined
}

/** The name of a node's container, also while it is a backup. */
export const originalName = ({ Id, Name }: ContainerInspect): string =>
  Name.slice(1).replace(backupSuffix(Id), '')
