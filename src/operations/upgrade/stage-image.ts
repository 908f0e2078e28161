// Gives hosts the new image, before any node is replaced. It is built once for each processor.
import type { HostClient } from '../../connect/api/host-client.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { buildSerfnodeImage, findImageSources } from '../base-image/base-image.ts'
import type { OperationContext } from '../context.ts'
import { findImageToDeploy } from '../deploy/local-image.ts'
import { transferImages } from '../deploy/transfer-images.ts'
import { withUndoLog } from '../deploy/undo-log.ts'
import { engineOf } from '../hosts/address/host-addresses.ts'
import { chooseImage, type UpgradeTarget } from './plan-upgrade.ts'
import { STAGED_IMAGE } from './read-installation.ts'
import type { InstalledHost } from './survey-hosts.ts'

type Staging = { gateway: HostClient; all: readonly InstalledHost[]; target: UpgradeTarget }

export const stageImage = async (
  receivers: readonly InstalledHost[],
  staging: Staging,
  context: OperationContext,
): Promise<void> => {
  const { gateway, all, target } = staging
  // The last host of each kind, which for one kind is the gateway: its engine needs no tunnel.
  const builders = new Map(receivers.map((host) => [host.installation.arch, host]))
  for (const [arch, builder] of builders) {
    const found = chooseImage([...all].reverse(), arch, target, receivers)
    const holder = found?.holder ?? builder
    const source = engineOf(gateway, holder)
    if (found) await source.tagImage(found.image.Id, STAGED_IMAGE)
    else await build(source, builder, context)
    for (const host of receivers) {
      if (host.installation.arch === arch && host.id !== holder.id)
        await send(source, engineOf(gateway, host), host, context)
    }
    const hasOtherName = found?.image.Id === holder.installation.tagged?.Id
    if (hasOtherName && receivers.every(({ id }) => id !== holder.id))
      await source.removeImage(STAGED_IMAGE)
  }
}

const build = async (
  docker: Docker,
  { name, installation: { arch } }: InstalledHost,
  context: OperationContext,
): Promise<void> => {
  const root = findImageSources()
  if (root === undefined) {
    throw new CommandError(
      'failed',
      `the image for ${name} must be built, which this command cannot do from inside the image`,
      {
        hint: 'install the command, and run it again; see docs/reference/installation.md',
      },
    )
  }
  context.err.line(`building the image for ${arch} on ${name}; this takes a minute or two`)
  // The build cache may have older packages than a host.
  await buildSerfnodeImage(docker, root, context, { name: STAGED_IMAGE, renewsPackages: true })
}

const send = async (
  local: Docker,
  remote: Docker,
  { name, installation }: InstalledHost,
  context: OperationContext,
): Promise<void> => {
  const staged = await findImageToDeploy(local, STAGED_IMAGE)
  const held = installation.images.find(
    (image) => imageFingerprint(image) === imageFingerprint(staged.image),
  )
  if (held) return remote.tagImage(held.Id, STAGED_IMAGE)
  const [hostName, progress] = [printable(name), createProgress(context.err)]
  await withUndoLog(hostName, { err: context.err, progress }, (undo) =>
    transferImages([staged], { local, remote, hostName, progress, undo }, context),
  )
}
