// What `host add` and `deploy` do on a machine, from the login on.
import { createHostClient } from '../../connect/api/host-client.ts'
import { type SshLoginOptions, withSshEngine } from '../../connect/engine/ssh-engine.ts'
import { findHostNode, requireHost } from '../../connect/nodes/find-host.ts'
import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { isSerfnodeImage } from '../base-image/base-image.ts'
import { projectName } from '../build/project-name.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { HOST_NODE } from '../hosts/host-node.ts'
import { reportRisks } from '../hosts/report-risks.ts'
import { discardNode } from '../replace-node/backup-node.ts'
import { assertRunsRemoteNodes } from '../run-node/security-modes.ts'
import { type DeployNodeOptions, deploy } from './deploy.ts'
import { deployHost, removeDeployedHost, triesAddresses } from './deploy-host.ts'
import { listDeployedVersions } from './ensure-node.ts'
import { checkBareMachine, type EarlyChecks } from './host-image.ts'
import { installDocker } from './install-docker.ts'
import { currentImageName, findImageToDeploy } from './local-image.ts'

type AddHostOptions = Pick<
  DeployNodeOptions,
  'peer' | 'tokenFile' | 'cluster' | 'env' | 'timeout'
> & {
  installsDocker: boolean
}

/** Makes a machine a host, or upgrades its node. Prints the node's `ip:port`, and then the risks. */
export const addHost = async (
  login: SshLoginOptions,
  { installsDocker, ...options }: AddHostOptions,
  context: StreamingContext,
): Promise<void> => {
  // Fail before anything is installed if there is no cluster to join.
  if ((options.peer ?? options.tokenFile) === undefined) {
    const { docker } = await requireHost(context)
    assertRunsRemoteNodes(await docker.info())
  }
  const check = (host: SshHost) =>
    checkBareMachine(host, { triesAddresses: triesAddresses(options) }, context)
  const checked = installsDocker ? await provideDocker(login, context, check) : undefined
  const node = { ...options, restart: 'unless-stopped' }
  await withSshEngine(login, context, async (target) => {
    context.out.line(await deployHost(target, node, context, checked))
    await reportRisks(createHostClient(target.docker, HOST_NODE, context.signal), context)
  })
}

/** It has a login of its own, because only a later one gets the rights of the group `docker`. */
export const provideDocker = (
  login: SshLoginOptions,
  context: OperationContext,
  check?: (host: SshHost) => Promise<EarlyChecks>,
): Promise<EarlyChecks | undefined> =>
  withSshEngine(login, context, async ({ host }) => {
    const checked = await check?.(host)
    await installDocker(host, createProgress(context.err), context)
    return checked
  })

/** Resolves to the `ip:port` of the node on that machine. */
export const deployToMachine = async (
  options: SshLoginOptions & DeployNodeOptions,
  context: OperationContext,
): Promise<string> => {
  const local = await context.docker()
  const isHost = await targetsHost(options, context)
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
