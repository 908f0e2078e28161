import type { Docker } from '../../drivers/docker/client.ts'
import { parseEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { isSerfnodeImage } from '../base-image/base-image.ts'
import { buildIdentityOf } from '../base-image/build-identity.ts'
import { projectName } from '../build/project-name.ts'
import type { OperationContext } from '../context.ts'
import { assertNoDowngrade } from '../replace-node/assert-no-downgrade.ts'
import { createNodeSession } from '../replace-node/session.ts'
import { checkNode } from '../run-node/check-node.ts'
import { desiredNode, type NodeRunOptions } from '../run-node/desired-node.ts'
import type { NodeRunSpec } from '../run-node/docker-run-line.ts'
import { DEFAULT_DOCKER_SOCKET } from '../run-node/host-path.ts'
import { withoutLocalPaths } from '../run-node/local-paths.ts'
import { assertRunsRemoteNodes, nodeSecurityOptions } from '../run-node/security-modes.ts'
import { type ClusterToJoin, findClusterToJoin } from './cluster-token.ts'
import { ensureNode } from './ensure-node.ts'
import { findImageToDeploy, type LocalImage } from './local-image.ts'
import { findMissingImages, imageFingerprints } from './missing-images.ts'
import { transferImages } from './transfer-images.ts'
import { withUndoLog } from './undo-log.ts'

export type DeployNodeOptions = Omit<NodeRunOptions, 'image' | 'peer' | 'yaml'> & {
  image?: string
  /** The engine that has `image`, if not the local one. */
  imageEngine?: Docker
  /** What `peer` and `tokenFile` stand for, if the caller has found that out. */
  joins?: ClusterToJoin
  peer?: string
  tokenFile?: string
  timeout: number
} & Pick<NodeRunSpec, 'files' | 'isRelayed'>

const assertSameArchitecture = async (
  { name, image }: LocalImage,
  remote: Docker,
  hostName: string,
) => {
  const { Arch } = await remote.version()
  if (Arch === image.Architecture) return
  throw new CommandError(
    'usage',
    `${name} is built for ${image.Architecture}, but ${hostName} is ${Arch}`,
    {
      hint: 'build the image for that architecture, or on a machine that has it',
    },
  )
}

/**
 * Copies an image to a remote host and starts a node there, undoing its changes if that fails.
 * Resolves to the node's `ip:port`.
 */
export const deploy = async (
  { docker: remote, host }: { docker: Docker; host: SshHost },
  local: Docker,
  {
    image: requestedImage,
    imageEngine = local,
    joins,
    peer,
    tokenFile,
    timeout,
    files = [],
    isRelayed,
    ...options
  }: DeployNodeOptions,
  context: OperationContext,
): Promise<string> => {
  const { err, env, cwd, signal } = context
  const progress = createProgress(err)
  const nodeImage = await findImageToDeploy(imageEngine, requestedImage)
  if (isSerfnodeImage(nodeImage.name)) {
    await assertNoDowngrade(remote, host.at, buildIdentityOf(nodeImage.image).version)
  }
  const cluster =
    joins ??
    (await findClusterToJoin(local, {
      ...(peer !== undefined && { peer }),
      ...(tokenFile !== undefined && { tokenFile }),
      ...(options.cluster !== undefined && { cluster: options.cluster }),
    }))
  const name = options.name ?? projectName(nodeImage.name)
  const runOptions = {
    ...(cluster.name && cluster.name !== 'default' && { cluster: cluster.name }),
    ...options,
    image: nodeImage.name,
    name,
    ...(cluster.peer && { peer: [cluster.peer] }),
  }
  const spec = desiredNode(runOptions, { cwd, env })
  const node = {
    ...(await withoutLocalPaths(spec, options.volume ?? [], parseEngineAddress(host.at))),
    name,
  }
  const { settings, warnings } = await checkNode(imageEngine, node, nodeImage.image.Config.Env)
  for (const warning of warnings) {
    warn(err, warning)
  }
  if (!cluster.token && remote !== local)
    err.line('no node is running on this Docker engine, so the new node starts a new cluster')

  await assertSameArchitecture(nodeImage, remote, host.at)
  const engine = await remote.info()
  assertRunsRemoteNodes(engine)
  return withUndoLog(host.at, { err, progress }, async (undo) => {
    const engines = { local, remote, progress, signal }
    const missing = await findMissingImages(nodeImage, settings.children, engines)
    const transfer = { local, remote, hostName: host.at, progress, undo }
    await transferImages(missing, transfer, context)
    const volumes = [`${DEFAULT_DOCKER_SOCKET}:${DEFAULT_DOCKER_SOCKET}`, ...node.volumes]
    const images = await imageFingerprints(nodeImage, settings.children, local)
    const deployment = {
      node: { ...node, volumes, ...nodeSecurityOptions(engine), ...(isRelayed && { isRelayed }) },
      files,
      settings,
      images,
      cluster,
    }
    return ensureNode(deployment, createNodeSession(remote, timeout, context, progress))
  })
}
