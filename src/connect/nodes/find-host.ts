import type { ContainerInspect, ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { Advice, NextStep } from '../../lib/steps.ts'
import { HOST_NODE, LABEL } from '../../runtime/labels.ts'
import { createHostClient, type HostClient } from '../api/host-client.ts'
import type { ConnectContext } from '../context.ts'
import { isNode } from './nodes.ts'
import { refuseOldNode } from './refuse-old-hosts.ts'

const isHostSetting = (variable: string): boolean =>
  /^SERFNODE_HOST=(1|true|yes|on)$/i.test(variable)

/** Inside a node: whether this is a host's node. */
export const isHostNode = (env: NodeJS.ProcessEnv): boolean =>
  isHostSetting(`SERFNODE_HOST=${env['SERFNODE_HOST']}`)

/** Whether the container is a host's node. */
export const runsServices = ({ Config }: ContainerInspect): boolean =>
  Config.Env.some(isHostSetting)

type ContainerReader = Pick<Docker, 'listContainers' | 'inspectContainer'>

/** Finds the node that runs this engine's services, however it was started. */
export const findHostNode = async (
  docker: ContainerReader,
): Promise<ContainerInspect | undefined> => (await listHostNodes(docker))[0]

/** The one that runs comes first. There are several while one is replaced. */
export const listHostNodes = async (docker: ContainerReader): Promise<ContainerInspect[]> => {
  // Asking for the usual name beside the list saves a round trip to a distant engine.
  const usual = inspectIfExists(docker, HOST_NODE)
  usual.catch(() => {})
  const containers = await docker.listContainers({ all: true, labels: [LABEL.image] })
  const errors: unknown[] = []
  const inspect = async ({ Id, Names }: ContainerSummary) => {
    const early = Names.includes(`/${HOST_NODE}`) ? await usual : undefined
    return early?.Id === Id ? early : inspectIfExists(docker, Id)
  }
  const nodes = await Promise.all(
    containers
      .filter(isNode)
      .map((each) => inspect(each).catch((error: unknown) => void errors.push(error))),
  )
  const hostNodes = nodes
    .flatMap((node) => (node && runsServices(node) ? node : []))
    .sort((a, b) => Number(b.State.Running) - Number(a.State.Running))
  // The engine does not inspect a container while it changes it. That matters only if it may be the one.
  if (!hostNodes[0]?.State.Running && errors.length > 0) throw errors[0]
  return hostNodes
}

/** `host` names the engine's machine in the error. */
export const requireHostNode = async (docker: Docker, host: string): Promise<ContainerInspect> => {
  const node = await findHostNode(docker)
  if (!node) throw new CommandError('no-node', `no node runs services on ${host}`)
  return node
}

/** Why a host's node cannot answer, as far as its container tells. */
export const findNodeOutage = ({ Name, State }: ContainerInspect): Advice | undefined => {
  const name = Name.slice(1)
  const is = (state: string, step: NextStep): Advice => ({
    text: `the node of this host ${state}`,
    steps: [step],
  })
  if (State.Status === 'paused')
    return is('is paused', { text: 'resume it on its machine', command: `docker unpause ${name}` })
  if (State.Restarting)
    return is('keeps restarting', { text: 'see why', command: `serfnode logs ${name}` })
  return State.Running
    ? undefined
    : is('is stopped', { text: 'start it on its machine', command: `docker start ${name}` })
}

export const assertNoOutage = (node: ContainerInspect): void => {
  const outage = findNodeOutage(node)
  if (outage) throw new CommandError('no-node', outage.text, outage)
}

/** A client for this engine's host node; undefined if none is running. */
export const findHost = async (context: ConnectContext): Promise<HostClient | undefined> => {
  const docker = await context.docker()
  const node = await findHostNode(docker)
  refuseOldNode(node)
  return node?.State.Running ? createHostClient(docker, node.Id, context.signal) : undefined
}

/** Like `findHost`, but throws CommandError `no-node`. */
export const requireHost = async (
  context: ConnectContext,
  { mayBeOld = false } = {},
): Promise<HostClient> => {
  const docker = await context.docker()
  const node = await findHostNode(docker)
  if (!mayBeOld) refuseOldNode(node)
  if (!node?.State.Running) {
    throw new CommandError('no-node', 'no node runs services on this host', {
      hint: node
        ? `start it on its machine: docker start ${node.Name.slice(1)}`
        : [{ text: 'start some with', command: 'serfnode up' }],
    })
  }
  assertNoOutage(node)
  return createHostClient(docker, node.Id, context.signal)
}
