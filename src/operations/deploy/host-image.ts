import type { Docker } from '../../drivers/docker/client.ts'
import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import { VERSION } from '../../lib/version.ts'
import {
  buildSerfnodeImage,
  ensureSerfnodeImage,
  findImageSources,
  SERFNODE_IMAGE,
} from '../base-image/base-image.ts'
import { buildIdentityOf, packagesFetchedAt } from '../base-image/build-identity.ts'
import type { OperationContext } from '../context.ts'
import { assertNoDowngrade } from '../replace-node/assert-no-downgrade.ts'
import { checkInbound } from './check-inbound.ts'
import {
  chooseHostImage,
  type HostImageFacts,
  type HostImageSource,
  type ImageBuild,
  variantName,
} from './choose-host-image.ts'
import { findImageToDeploy, type LocalImage } from './local-image.ts'
import type { LoginFacts } from './login-facts.ts'
import type { OpenMachine } from './machines/with-machines.ts'
import { findMissingImages } from './missing-images.ts'
import { sendBetweenServers } from './send-between-servers.ts'
import { transferImages } from './transfer-images.ts'
import { type UndoLog, withUndoLog } from './undo-log.ts'

type HostMachine = { docker: Docker; host: SshHost; login: LoginFacts }

/**
 * Decides how the machine gets its image, without changing it. The returned function copies or
 * builds an image for another processor type, and resolves to the engine whose `serfnode` to deploy.
 */
export const planHostImage = async (
  machine: HostMachine,
  context: OperationContext,
): Promise<() => Promise<Docker>> => {
  const { docker: remote, host } = machine
  const { Arch: arch } = await remote.version()
  const facts = { host: { name: host.at, arch }, remote: await findBuild(remote, SERFNODE_IMAGE) }
  const source = await findSource(facts, context)
  const local = await findBuild(await context.docker(), SERFNODE_IMAGE)
  if (local) await assertNoDowngrade(remote, host.at, local.version)
  return async () => {
    if (source === 'local') return context.docker()
    if (source === 'variant') await copyVariant(machine, variantName(arch), context)
    const root = findImageSources()
    if (source === 'build' && root !== undefined) {
      context.err.line(`${host.at} is ${arch}, so the image ${SERFNODE_IMAGE} is built there`)
      await buildSerfnodeImage(remote, root, context)
    }
    return remote
  }
}

/** What has been checked before Docker was installed, and need not be checked again. */
export type EarlyChecks = { login: LoginFacts; hasTriedInbound: boolean }

/**
 * Throws CommandError if a machine without Docker would be refused after Docker is installed.
 * `triesAddresses`: whether `host add` is to find the machine's address.
 */
export const checkBareMachine = async (
  { host, facts: { network: login, docker, arch } }: OpenMachine,
  triesAddresses: boolean,
  context: OperationContext,
): Promise<EarlyChecks> => {
  if (docker !== 'missing') return { login, hasTriedInbound: false }
  await findSource({ host: { name: host.at, arch } }, context)
  if (triesAddresses) await checkInbound(host, login, context)
  return { login, hasTriedInbound: triesAddresses }
}

const findSource = async (
  facts: Pick<HostImageFacts, 'host' | 'remote'>,
  context: OperationContext,
): Promise<HostImageSource> => {
  const docker = await context.docker()
  await ensureSerfnodeImage(docker, context, 'current-build')
  const local = await findBuild(docker, SERFNODE_IMAGE)
  // `deploy` reports the missing image.
  if (!local) return 'local'
  const variant = await findBuild(docker, variantName(facts.host.arch))
  const buildableVersion = findImageSources() === undefined ? undefined : VERSION
  return chooseHostImage({ ...facts, local, variant, buildableVersion })
}

const findBuild = async (docker: Docker, name: string): Promise<ImageBuild | undefined> => {
  const image = await docker.inspectImage(name)
  return (
    image && {
      arch: image.Architecture,
      packagesAt: packagesFetchedAt(image),
      ...buildIdentityOf(image),
    }
  )
}

const copyVariant = async (
  machine: HostMachine,
  name: string,
  context: OperationContext,
): Promise<void> => {
  const [local, progress] = [await context.docker(), createProgress(context.err)]
  await withUndoLog(machine.host.at, { err: context.err, progress }, async (undo) => {
    await sendImage({ local, name, progress, undo }, machine, context)
    await machine.docker.tagImage(name, SERFNODE_IMAGE)
  })
}

/**
 * Sends the image `name` of the engine `local`, unless the machine has it. From another server it
 * goes directly if it can, and so spares this machine's uplink.
 */
export const sendImage = async (
  {
    local,
    name,
    progress,
    undo,
  }: { local: Docker; name: string; progress: Progress; undo: UndoLog },
  { docker: remote, host, login }: HostMachine,
  context: OperationContext,
): Promise<void> => {
  const engines = { local, remote, progress, signal: context.signal }
  const missing = await findMissingImages(await findImageToDeploy(local, name), [], engines)
  const sendDirectly = local.isRemote()
    ? (image: LocalImage) => sendBetweenServers(image, { ...engines, host, login }, context.err)
    : undefined
  await transferImages(missing, { ...engines, hostName: host.at, undo, sendDirectly }, context)
}
