// Gives a host's node another image. `upgrade` runs this in a container on the host, and `up` by itself.

import { posix } from 'node:path'
import { STATE_DIR } from '../../../cluster/secret/secret-file.ts'
import { createHostClient } from '../../../connect/api/host-client.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import { readNodeIdentity } from '../../../connect/nodes/nodes.ts'
import type {
  ContainerCreate,
  ContainerInspect,
  Docker,
  ImageInspect,
} from '../../../drivers/docker/client.ts'
import { imageFingerprint } from '../../../drivers/docker/image-fingerprint.ts'
import { describeError } from '../../../lib/errors.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { findHostPath } from '../../../runtime/volumes/shareable-mounts.ts'
import { SERFNODE_IMAGE } from '../../base-image/base-image.ts'
import { removeReplaced } from '../../base-image/build-base-image.ts'
import { buildIdentityOf } from '../../base-image/build-identity.ts'
import type { OperationContext } from '../../context.ts'
import { findImageToDeploy } from '../../deploy/local-image.ts'
import { withUndoLog } from '../../deploy/undo-log.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import { assertNoDowngrade } from '../../replace-node/assert-no-downgrade.ts'
import { TOKEN_FILE } from '../../replace-node/inherit.ts'
import { withRecoveredNode } from '../../replace-node/recover-node.ts'
import { replaceNode } from '../../replace-node/replace-node.ts'
import {
  createNodeSession,
  type NodeSession,
  UPGRADE_TIMEOUT_MS,
} from '../../replace-node/session.ts'
import { originalName, STAGED_IMAGE } from '../read-installation.ts'
import { confirmReturn, listMovedReplicas } from './confirm-return.ts'
import { prepareRouterRenewal } from './renew-router.ts'
import { listEndpoints, successorConfig } from './successor-config.ts'

const THIS_HOST = 'this host'

const FOLDERS = [STATE_DIR, '/handlers']
const FILES = [
  `/${TOKEN_FILE}`,
  '/serfnode.yml',
  '/run/secrets/docker_config',
  '/root/.docker/config.json',
]

/** If it rejects, the host has its old node and its old image `serfnode` again. */
export const upgradeHost = async (
  { imageName, renewsRouter }: { imageName: string; renewsRouter: boolean },
  context: OperationContext,
): Promise<void> => {
  const docker = await context.docker()
  const { err } = context
  const session = createNodeSession(docker, UPGRADE_TIMEOUT_MS, context)
  const { image } = await findImageToDeploy(docker, imageName)
  const name = originalName(await requireHostNode(docker, THIS_HOST))
  await withRecoveredNode({ name, image: image.Id }, session, async () => {
    await assertNoDowngrade(docker, THIS_HOST, buildIdentityOf(image).version)
    const old = await docker.inspectContainer(name)
    const router = renewsRouter ? await prepareRouterRenewal(session) : undefined
    const renewRouter = async (): Promise<void> => router?.renew(image.Id)
    await withUndoLog(THIS_HOST, session, async (undo) => {
      undo.add(`image ${SERFNODE_IMAGE}`, () => docker.tagImage(old.Image, SERFNODE_IMAGE))
      await docker.tagImage(image.Id, SERFNODE_IMAGE)
      if (old.Image === image.Id) return renewRouter()
      if (router) undo.add('the router', () => router.undo(old.Image))
      await replaceHostNode(old, image, renewRouter, session)
    })
    try {
      if (imageName === STAGED_IMAGE) await docker.removeImage(STAGED_IMAGE)
      await removeReplaced(docker, old.Image)
    } catch (error) {
      warn(err, `an image that is no longer needed stays: ${describeError(error)}`)
    }
  })
}

const replaceHostNode = async (
  old: ContainerInspect,
  image: ImageInspect,
  renewRouter: () => Promise<void>,
  session: NodeSession,
): Promise<void> => {
  const { docker, err, timeoutMs, signal } = session
  const clientOf = (id: string) => createHostClient(docker, id, deadlineSignal(timeoutMs, signal))
  // A stopped node is replaced from its container and its volumes alone.
  const before = old.State.Running && (await awaitCluster(clientOf(old.Id)))
  const oldImage = await docker.inspectImage(old.Image)
  const config = successorConfig(old, {
    nodeName: (await readNodeIdentity(docker, old.Id))?.name,
    from: oldImage && imageFingerprint(oldImage),
    to: imageFingerprint(image),
  })
  const confirm = async (id: string): Promise<void> => {
    if (before) await confirmReturn(id, before, session)
    await renewRouter()
    const moved = before && listMovedReplicas(before, await clientOf(id).hosts()).join(', ')
    if (moved) warn(err, `another host has taken over ${moved} meanwhile`)
  }
  try {
    const start = () => startSuccessor(docker, old, config)
    const node = { name: originalName(old), oldId: old.Id, requiresChildren: false }
    await replaceNode({ ...node, start, confirm }, session)
  } catch (error) {
    if (before)
      await confirmReturn(old.Id, before, session).catch((cause: unknown) =>
        warn(err, `the old node is not back either: ${describeError(cause)}`),
      )
    throw error
  }
}

/** `old` must be stopped, so that its state is final. Resolves to the id of the new node. */
const startSuccessor = async (
  docker: Docker,
  old: ContainerInspect,
  config: ContainerCreate,
): Promise<string> => {
  const { Id: id } = await docker.createContainer(old.Name.slice(1), config)
  for (const [network, endpoint] of listEndpoints(old)) {
    if (network !== old.HostConfig.NetworkMode) await docker.connectNetwork(network, id, endpoint)
  }
  await copyOwnFiles(docker, old, id)
  await docker.startContainer(id)
  return id
}

/** What a node reads, and has in its container instead of in a mount. */
const copyOwnFiles = async (docker: Docker, old: ContainerInspect, id: string): Promise<void> => {
  const isOwn = (path: string): boolean => findHostPath(path, old.Mounts) === undefined
  for (const path of FOLDERS.filter(isOwn)) {
    const hasMounts = old.Mounts.some(({ Destination }) => Destination.startsWith(`${path}/`))
    if ((hasMounts && path !== STATE_DIR) || !(await docker.statPath(old.Id, path))) continue
    await docker.putArchive(id, posix.dirname(path), await docker.getArchive(old.Id, path))
  }
  const named = old.Config.Env.flatMap(
    (entry) => /^SERFNODE_\w+_FILE=(\/.+)$/.exec(entry)?.[1] ?? [],
  )
  for (const path of [...FILES, ...named].filter(isOwn)) {
    const content = await docker.readFile(old.Id, path)
    if (content !== undefined)
      await docker.writeFiles(id, '/', [{ name: path.slice(1), content, mode: 0o400 }])
  }
}
