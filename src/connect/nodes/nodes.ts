// Finds the Serfnode containers on one Docker engine, and resolves the name that a user typed to
// one of them. Learning who a node is costs an exec in its container, so these functions read few
// files.

import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError, type Hint } from '../../lib/command-error.ts'
import { isNodeContainer, LABEL } from '../../runtime/labels.ts'
import { COMMAND_NAMES } from './command-names.ts'

/** The role of a host's node. */
export const HOST_ROLE = 'host'

/** The fields of a node's boot.json that the CLI reads. */
export type NodeBootIdentity = {
  id: string
  name: string
  cluster: string
  role: string
  /** Only for the node of a host: the host's name. */
  machine?: string
}

/** A node on this engine: its container, and its identity once its agent has started. */
export type NodeOnEngine = {
  containerId: string
  /** The container's name. */
  container: string
  /** The node name; the container's name until the node has one. */
  name: string
  state: ContainerSummary['State']
  image: string
  createdS: number
  boot?: NodeBootIdentity
}

type NodeListEngine = Pick<Docker, 'listContainers' | 'readText'>

const START_HINT: Hint = [
  { text: 'to deploy a Compose file, run in its folder', command: 'serfnode up' },
  { text: 'to start a node image', command: 'serfnode run IMAGE' },
]

/** The engine's node containers, including stopped ones. */
export const listNodes = async (docker: NodeListEngine): Promise<ContainerSummary[]> =>
  (await docker.listContainers({ all: true, labels: [LABEL.image] })).filter(isNode)

/**
 * The engine's nodes, oldest first, including stopped ones. If all `names` are those of nodes or of
 * their containers, other nodes may be left out, which saves an exec in each.
 */
export const findNodes = async (
  docker: NodeListEngine,
  names: readonly (string | undefined)[] = [],
): Promise<NodeOnEngine[]> => {
  const containers = await listNodes(docker)
  const isNamed = (container: ContainerSummary) => names.includes(primaryContainerName(container))
  const named = containers.filter(isNamed)
  if (names.length === 0 || names.includes(undefined)) return describeNodes(docker, containers)
  if (named.length === new Set(names).size) return describeNodes(docker, named)
  const others = await findOtherNodeIds(docker, names)
  const likely = await describeNodes(
    docker,
    containers.filter((each) => isNamed(each) || !others.has(each.Id)),
  )
  if (names.every((name = '') => isOnEngine(likely, name))) return likely
  return describeNodes(
    docker,
    containers,
    new Map(likely.map((node) => [node.containerId, node.boot])),
  )
}

/** The labels of children have the name of their node. */
const findOtherNodeIds = async (docker: NodeListEngine, names: readonly (string | undefined)[]) => {
  const children = await docker.listContainers({ all: true, labels: [LABEL.child] })
  const ofOthers = children.filter(({ Labels }) => !names.includes(Labels[LABEL.node]))
  return new Set(ofOthers.map(({ Labels }) => Labels[LABEL.owner]))
}

/** The id of the running node whose container is `name`; without a name, of the only running node. */
export const findUnambiguousNode = (
  listed: readonly ContainerSummary[],
  name?: string,
): string | undefined => {
  const [match, second] = listed.filter(
    (container) =>
      container.State === 'running' &&
      (name === undefined || primaryContainerName(container) === name),
  )
  return second ? undefined : match?.Id
}

/**
 * The nodes in these containers, oldest first. `known` has identities already read, by container
 * id.
 */
export const describeNodes = async (
  docker: Pick<NodeListEngine, 'readText'>,
  containers: readonly ContainerSummary[],
  known?: ReadonlyMap<string, NodeBootIdentity | undefined>,
): Promise<NodeOnEngine[]> => {
  const nodes = await Promise.all(
    containers.map((summary) => describeNode(docker, summary, known?.get(summary.Id))),
  )
  return nodes
    .filter((node) => node !== undefined)
    .sort((a, b) => a.createdS - b.createdS || (a.containerId < b.containerId ? -1 : 1))
}

// Podman leaves the image's entry point out of the command.
const NON_NODE_COMMAND = new RegExp(
  `^(/usr/lib/serfnode/entry .|/bin/sh -c |(${COMMAND_NAMES.join('|')})( |$))`,
)

/**
 * Everything built from the image inherits its label. Children are told apart by their own label;
 * the CLI in a throw-away container and the steps of a `docker build` by their command.
 */
export const isNode = ({ Labels, Command }: Pick<ContainerSummary, 'Labels' | 'Command'>) =>
  Labels[LABEL.image] !== undefined && isNodeContainer(Labels) && !NON_NODE_COMMAND.test(Command)

/** The container's name, without Docker's leading slash. */
export const primaryContainerName = ({
  Id,
  Names,
}: Pick<ContainerSummary, 'Id' | 'Names'>): string =>
  (Names[0] ?? Id.slice(0, 12)).replace(/^\//, '')

const describeNode = async (
  docker: Pick<NodeListEngine, 'readText'>,
  summary: ContainerSummary,
  known: NodeBootIdentity | undefined,
): Promise<NodeOnEngine | undefined> => {
  const container = primaryContainerName(summary)
  const text = known ? undefined : await readNodeFile(docker, summary.Id, 'boot.json')
  if (text === 'gone') return undefined
  const boot = known ?? parseBootIdentity(text)
  return {
    containerId: summary.Id,
    container,
    name: boot?.name ?? container,
    state: summary.State,
    image: summary.Image,
    createdS: summary.Created,
    ...(boot && { boot }),
  }
}

/**
 * Reads a file in a node's runtime folder: `gone` if the container was removed, undefined if the
 * file is missing or unreadable. A stopped container with broken mounts must not hide the other
 * nodes.
 */
export const readNodeFile = async (
  docker: Pick<Docker, 'readText'>,
  id: string,
  file: string,
): Promise<string | 'gone' | undefined> => {
  try {
    return await docker.readText(id, `/run/serfnode/${file}`)
  } catch (error) {
    if (isDockerError(error, 'not-found')) return 'gone'
    if (isDockerError(error) && !['unreachable', 'denied'].includes(error.code)) return undefined
    throw error
  }
}

export const readNodeIdentity = async (
  docker: Pick<Docker, 'readText'>,
  container: string,
): Promise<NodeBootIdentity | undefined> =>
  parseBootIdentity(await readNodeFile(docker, container, 'boot.json'))

const parseBootIdentity = (text: string | undefined): NodeBootIdentity | undefined => {
  try {
    const { id, name, cluster, role, host } = JSON.parse(text ?? '')
    if (![id, name, cluster, role].every((field) => typeof field === 'string')) return undefined
    const isHost = role === HOST_ROLE && typeof host === 'string'
    return { id, name, cluster, role, ...(isHost && { machine: host }) }
  } catch {
    // The file is being written, or has another version's format: identify the node by its
    // container.
    return undefined
  }
}

/**
 * Resolves a container name, node name, member id, container id prefix or host name, in this order.
 * Commands that stop or remove a node turn `byHostName` off: on a machine called web, `rm -f web` is
 * meant for a node of that name, and must not hit the host's node when there is none.
 */
export const resolveNode = (
  nodes: readonly NodeOnEngine[],
  name: string,
  { byHostName = true } = {},
): NodeOnEngine => {
  const matchers: ((node: NodeOnEngine) => boolean)[] = [
    (node) => node.container === name,
    (node) => node.name === name || node.boot?.id === name,
    (node) => /^[0-9a-f]{2,64}$/.test(name) && node.containerId.startsWith(name),
    (node) => byHostName && node.boot?.machine === name,
  ]
  for (const matches of matchers) {
    const [match, second] = nodes.filter(matches)
    if (match && second) {
      throw new CommandError(
        'usage',
        `${name} matches ${match.container} and ${second.container}`,
        {
          hint: 'give the name of its container',
        },
      )
    }
    if (match) return match
  }
  const known = nodes.map(({ container }) => container)
  throw new CommandError('no-node', `no node ${name} on this engine`, {
    hint: known.length > 0 ? `nodes here: ${known.join(', ')}` : START_HINT,
  })
}

/**
 * Whether `name` is an id as Docker prints it. Shorter ones, like `db` or `cafe`, may name remote
 * nodes.
 */
export const matchesContainerId = (name: string, containerId: string): boolean =>
  /^[0-9a-f]{12,64}$/.test(name) && containerId.startsWith(name)

/**
 * Whether a node on this engine has this name. A host's name does not count: a service of that name
 * wins.
 */
export const isOnEngine = (nodes: readonly NodeOnEngine[], target: string): boolean =>
  nodes.some(
    ({ container, containerId, name, boot }) =>
      [container, name, boot?.id].includes(target) || matchesContainerId(target, containerId),
  )

/**
 * Selects a running node to query for its cluster: the named one, else the oldest that is up.
 * Throws CommandError `no-node`, or `usage` with `chooseHint` if none is named and several clusters are
 * running.
 */
export const selectRunningNode = (
  nodes: readonly NodeOnEngine[],
  name?: string,
  chooseHint = 'choose with --node NAME',
): NodeOnEngine => {
  if (name !== undefined) {
    const node = resolveNode(nodes, name)
    if (node.state === 'running') return node
    throw new CommandError('no-node', `node ${node.container} is not running (${node.state})`, {
      hint:
        node.state === 'restarting'
          ? [
              {
                text: 'it keeps exiting and restarting; to see why',
                command: `serfnode logs ${node.container}`,
              },
            ]
          : `start it on its machine: docker ${node.state === 'paused' ? 'unpause' : 'start'} ${node.container}`,
    })
  }
  const running = nodes.filter(({ state }) => state === 'running')
  const up = running.filter(({ boot }) => boot !== undefined)
  const clusters = new Set(up.map(({ boot }) => boot?.cluster))
  if (clusters.size > 1) {
    const choices = up.map(({ container, boot }) => `${container} (${boot?.cluster})`)
    throw new CommandError('usage', `nodes of ${clusters.size} clusters run on this engine`, {
      hint: `${chooseHint}: ${choices.join(', ')}`,
    })
  }
  const node = up[0] ?? running[0]
  if (node) return node
  const paused = nodes.find(({ state }) => state === 'paused')
  if (paused) return selectRunningNode(nodes, paused.container)
  throw new CommandError('no-node', 'no node runs on this engine', { hint: adviseStart(nodes) })
}

/** A node and its backup share their state, and must not run together. */
const adviseStart = (stopped: readonly NodeOnEngine[]): Hint => {
  if (stopped.length === 0) return START_HINT
  return stopped.some(({ container, containerId }) => container.endsWith(backupSuffix(containerId)))
    ? [
        {
          text: 'the replacement of a node was interrupted; repeat its command, such as',
          command: 'serfnode up',
        },
      ]
    : `start one on its machine: docker start ${stopped.map(({ container }) => container).join(' ')}`
}

export const CLI_PATH = '/usr/local/bin/serfnode'

/** With the node's own id in it, no name that a user has chosen is taken for that of a backup. */
export const backupSuffix = (nodeId: string): string => `_before_${nodeId.slice(0, 12)}`
