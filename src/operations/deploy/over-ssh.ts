import { type SshLoginOptions, withSshEngine } from '../../connect/engine/ssh-engine.ts'
import { findHostNode, requireHost } from '../../connect/nodes/find-host.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { isSerfnodeImage } from '../base-image/base-image.ts'
import { projectName } from '../build/project-name.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { discardNode } from '../replace-node/backup-node.ts'
import { type AddHostOptions, addHosts, findAlternative } from './add-hosts.ts'
import { type DeployNodeOptions, deploy } from './deploy.ts'
import { deployHost, removeDeployedHost } from './deploy-host.ts'
import { listDeployedVersions } from './ensure-node.ts'
import { installDocker } from './install-docker.ts'
import { currentImageName, findImageToDeploy } from './local-image.ts'
import { askConsent } from './machines/ask-consent.ts'
import { readJoinedCluster } from './machines/check-machines.ts'

/** For a command that has asked its own question: this machine is a host already, or none at all. */
export const addHost = (
  login: SshLoginOptions,
  options: AddHostOptions,
  context: StreamingContext,
): Promise<void> => addHosts([login], { ...options, yes: true }, context)

/** It has a login of its own, because only a later one gets the rights of the group `docker`. */
export const provideDocker = (login: SshLoginOptions, context: OperationContext): Promise<void> =>
  withSshEngine(login, context, ({ host }) =>
    installDocker(host, createProgress(context.err), context),
  )

/** Resolves to the `ip:port` of the node on that machine. */
export const deployToMachine = async (
  options: SshLoginOptions & DeployNodeOptions,
  context: OperationContext,
): Promise<string> => {
  const local = await context.docker()
  const isHost = await targetsHost(options, context)
  if (isHost && (options.peer ?? options.tokenFile) === undefined) {
    const cluster = await readJoinedCluster(await requireHost(context))
    const alternative = await findAlternative(cluster, [options], context)
    await askConsent({ machines: [], installsDocker: false, alternative }, context)
  }
  return withSshEngine(options, context, (target) =>
    isHost ? deployHost(target, options, context) : deploy(target, local, options, context),
  )
}

export type MachineRemoval = { wasRemoved: boolean } & (
  | { type: 'host' }
  | { type: 'node'; name: string; machine: string }
)

/** Removes what `deployToMachine` has started with these options. */
export const removeFromMachine = async (
  options: SshLoginOptions & DeployNodeOptions,
  context: StreamingContext,
): Promise<MachineRemoval> => {
  if (await targetsHost(options, context)) {
    const wasRemoved = await withSshEngine(options, context, ({ docker }) =>
      removeDeployedHost(docker, context),
    )
    return { type: 'host', wasRemoved }
  }
  const ownImage = async () => (await findImageToDeploy(await context.docker(), undefined)).name
  const name = options.name ?? projectName(options.image ?? (await ownImage()))
  return withSshEngine(options, context, async ({ docker, host }) => {
    const progress = createProgress(context.err)
    const ids = await listDeployedVersions(docker, name)
    for (const id of ids) {
      progress.update(`stopping ${name} on ${host.at}`)
      await discardNode(docker, id).finally(progress.done)
    }
    return { type: 'node', name, machine: host.at, wasRemoved: ids.length > 0 }
  })
}

/**
 * Without a node image of the user's, the machine becomes a host that shares this one's services.
 */
const targetsHost = async (
  { image, name, role, peer, tokenFile }: DeployNodeOptions,
  context: OperationContext,
): Promise<boolean> => {
  if ((image ?? name ?? role) !== undefined) return false
  const local = await context.docker()
  const currentImage = await currentImageName(local)
  if (currentImage === undefined && (peer ?? tokenFile) !== undefined) return true
  return (
    (currentImage === undefined || isSerfnodeImage(currentImage)) &&
    (await findHostNode(local)) !== undefined
  )
}
