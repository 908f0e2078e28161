import type { Docker } from '../../drivers/docker/client.ts'
import { parseEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { printable } from '../output/printable.ts'
import { createProgress } from '../output/progress.ts'
import { warn } from '../output/screen.ts'
import { projectName } from '../project-name.ts'
import { checkNode } from '../run/check-node.ts'
import { desiredNode, type NodeRunOptions } from '../run/desired-node.ts'
import { DEFAULT_DOCKER_SOCKET } from '../run/host-path.ts'
import { withoutLocalPaths } from '../run/local-paths.ts'
import { findClusterToJoin } from './cluster-token.ts'
import { ensureNode } from './ensure-node.ts'
import { findImageToDeploy, type LocalImage } from './local-image.ts'
import { findMissingImages, imageFingerprints } from './missing-images.ts'
import { transferImages } from './transfer-images.ts'
import { createUndoLog } from './undo-log.ts'

export type DeployNodeOptions = Omit<NodeRunOptions, 'image' | 'peer' | 'yaml'> & {
  image?: string
  peer?: string
  tokenFile?: string
  timeout: number
}

const assertFits = async ({ name, image }: LocalImage, there: Docker, at: string) => {
  const { Arch } = await there.version()
  if (Arch === image.Architecture) return
  throw new CliError('usage', `${name} is built for ${image.Architecture}, but ${at} is ${Arch}`, {
    hint: 'build the image for that processor, or on a machine that has one',
  })
}

/**
 * Copies an image to a host and starts a node there. What was begun there is
 * undone when it fails. Resolves to the node's `ip:port`.
 */
export const deploy = async (
  { docker: there, host }: { docker: Docker; host: SshHost },
  here: Docker,
  { image: wantedImage, peer, tokenFile, timeout, ...options }: DeployNodeOptions,
  context: CommandContext,
): Promise<string> => {
  const { err, env, cwd, signal } = context
  const progress = createProgress(err)
  const own = await findImageToDeploy(here, wantedImage)
  const member = await findClusterToJoin(here, {
    ...(peer !== undefined && { peer }),
    ...(tokenFile !== undefined && { tokenFile }),
    ...(options.cluster !== undefined && { cluster: options.cluster }),
  })
  const name = options.name ?? projectName(own.name)
  const asked = {
    ...(member.name && member.name !== 'default' && { cluster: member.name }),
    ...options,
    image: own.name,
    name,
    ...(member.peer && { peer: [member.peer] }),
  }
  const given = desiredNode(asked, { cwd, env })
  const node = {
    ...(await withoutLocalPaths(given, options.volume ?? [], parseEngineAddress(host.at))),
    name,
  }
  const { settings, warnings } = await checkNode(here, node, own.image.Config.Env)
  for (const warning of warnings) {
    warn(err, printable(warning))
  }
  if (!member.token)
    err.line('no node is running on this Docker engine, so the new node starts a new cluster')

  await assertFits(own, there, host.at)
  const undo = createUndoLog(context)
  try {
    const engines = { here, there, progress, signal }
    const lacking = await findMissingImages(own, settings.children, engines)
    const work = { here, there, at: host.at, progress, undo }
    await transferImages(lacking, work, context)
    const volumes = [`${DEFAULT_DOCKER_SOCKET}:${DEFAULT_DOCKER_SOCKET}`, ...node.volumes]
    const images = await imageFingerprints(own, settings.children, here)
    const wanted = { node: { ...node, volumes }, settings, images, member, timeoutMs: timeout }
    return await ensureNode(there, wanted, { undo, progress }, context)
  } catch (error) {
    progress.done()
    await undo.run(host.at)
    throw error
  }
}
