import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { describeUnreachable, isHostReachable } from '../../connect/engine/host-engines.ts'
import { findHostNode, listHostNodes, requireHost } from '../../connect/nodes/find-host.ts'
import { listNodes } from '../../connect/nodes/nodes.ts'
import { isOldNode, refuseOldHosts } from '../../connect/nodes/refuse-old-hosts.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { deadlineSignal, pollUntil } from '../../lib/time.ts'
import { remainingUpgradeMs, UPGRADE_GRACE_MS } from '../../spec/versions/upgrade-grace.ts'
import { isBelowFloor } from '../../spec/versions/version-floor.ts'
import type { OperationContext } from '../context.ts'
import {
  type AddressedHost,
  engineOf,
  listAddressedHosts,
} from '../hosts/address/host-addresses.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import { listLeftovers } from '../replace-node/leftovers.ts'
import { recoverNode } from '../replace-node/recover-node.ts'
import { createNodeSession, UPGRADE_TIMEOUT_MS } from '../replace-node/session.ts'
import type { Installation } from './plan-upgrade.ts'
import { isUpgraderRunning, originalName, readInstallation } from './read-installation.ts'

export type InstalledHost = AddressedHost & { installation: Installation }
export type SurveyedHost = InstalledHost | (AddressedHost & { problem: string })

const READ_TIMEOUT_MS = 60_000
const WAIT = { timeoutMs: 2 * UPGRADE_GRACE_MS, intervalMs: 1_000 }

/** The node through which all hosts are reached. The client outlasts its replacement. */
export const openGateway = async (context: OperationContext): Promise<HostClient> => {
  const { docker, id, signal } = await requireHost(context)
  const gateway = createHostClient(
    docker,
    (await docker.inspectContainer(id)).Name.slice(1),
    signal,
  )
  const { excluded, hosts, self } = await awaitCluster(gateway)
  if (excluded !== undefined) throw new CommandError('conflict', excluded)
  // A repeated command tells whether the interrupted one has upgraded this host.
  if (hosts.some(({ left, version }) => !left && isBelowFloor(version)))
    context.err.line(`this host runs ${hosts.find(({ id }) => id === self)?.version}`)
  refuseOldHosts(hosts)
  return gateway
}

/** The command's own host, if its node is below the floor and stopped. Nothing is known of the others. */
export const surveyStoppedHost = async (
  context: OperationContext,
): Promise<{ gateway: HostClient; host: InstalledHost } | undefined> => {
  const docker = await context.docker()
  const nodes = await listHostNodes(docker)
  const [node] = nodes
  if (!node || !isOldNode(node) || nodes.some(({ State }) => State.Running)) return undefined
  const names = [...new Set(nodes.map(originalName))]
  if (names.length > 1)
    throw new CommandError('conflict', `this host has several nodes: ${names.join(', ')}`, {
      hint: 'keep the one that ran last, and remove the others on that host with docker rm; their state is in a volume',
    })
  const { Name: name } = await docker.info()
  const installation = await readInstallation(docker, name)
  const view = { id: '', name, member: '', labels: {}, replicas: 0, fetching: [], warnings: [] }
  return {
    gateway: createHostClient(docker, originalName(node), context.signal),
    host: { ...view, state: 'gone', isSelf: true, installation },
  }
}

/** An interrupted upgrade may have left the command's own host without a running node. */
export const recoverGateway = async (context: OperationContext): Promise<void> => {
  const session = createNodeSession(await context.docker(), UPGRADE_TIMEOUT_MS, context)
  const { docker } = session
  await awaitUpgrade(async () => ((await isUpgraderRunning(docker)) ? 'this host' : ''), context)
  const node = await findHostNode(docker)
  if (!node) return
  const [leftover] = listLeftovers(await listNodes(docker), originalName(node))
  if (leftover) await recoverNode(originalName(node), leftover, session)
}

/** The upgrade of a host goes on after its command was killed. */
export const awaitOtherUpgrades = (gateway: HostClient, context: OperationContext): Promise<void> =>
  awaitUpgrade(() => findAnnounced(gateway), context)

/** A host's helper starts before it announces the upgrade, and ends after that is withdrawn. */
export const surveyIdleHosts = async (
  gateway: HostClient,
  context: OperationContext,
): Promise<SurveyedHost[]> => {
  let hosts: SurveyedHost[] = []
  await awaitUpgrade(async () => {
    const announced = await findAnnounced(gateway)
    if (announced) return announced
    hosts = await surveyHosts(gateway)
    const busy = hosts.find((host) => 'installation' in host && host.installation.isUpgrading)
    return busy?.name ?? findAnnounced(gateway)
  }, context)
  return hosts
}

const findAnnounced = async (gateway: HostClient): Promise<string | undefined> =>
  (await gateway.hosts()).hosts.find(({ labels }) => remainingUpgradeMs(labels, Date.now()) > 0)
    ?.name

const awaitUpgrade = async (
  findBusyHost: () => Promise<string | undefined>,
  { err, signal }: OperationContext,
): Promise<void> => {
  const progress = createProgress(err)
  const isFree = async (): Promise<boolean> => {
    const name = await findBusyHost()
    if (name) progress.update(`waiting for the upgrade that is under way on ${name}`)
    return !name
  }
  if (await pollUntil(isFree, { ...WAIT, signal }).finally(progress.done)) return
  signal.throwIfAborted()
  throw new CommandError('conflict', 'another upgrade is still under way', {
    hint: 'run this again when it has ended',
  })
}

/** In the order of their upgrade: the gateway is last, since all others are reached through it. */
export const surveyHosts = async (gateway: HostClient): Promise<SurveyedHost[]> => {
  const hosts = (await listAddressedHosts(gateway)).filter(({ left }) => !left)
  const survey = async (host: AddressedHost): Promise<SurveyedHost> => {
    if (!isHostReachable(host)) return { ...host, problem: `it ${describeUnreachable(host)}` }
    const signal = deadlineSignal(READ_TIMEOUT_MS, gateway.signal)
    try {
      const docker = engineOf({ ...gateway, signal }, host)
      return { ...host, installation: await readInstallation(docker, host.name) }
    } catch (error) {
      gateway.signal.throwIfAborted()
      return { ...host, problem: `its engine cannot be asked: ${describeError(error)}` }
    }
  }
  return Promise.all(hosts.sort((a, b) => Number(a.isSelf) - Number(b.isSelf)).map(survey))
}
