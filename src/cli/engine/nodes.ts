import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { getTaskId, LABEL } from '../../runtime/labels.ts'
import { CliError } from '../cli-error.ts'
import { COMMANDS } from '../registry.ts'

/** What is read of a node's boot.json; the agent writes more into it. */
export type NodeBootIdentity = { id: string; name: string; cluster: string; role: string }

/** A node of this engine: its container, and who it is once its agent has come up. */
export type EngineNode = {
  /** The container's id. */
  containerId: string
  /** The container's name. */
  container: string
  /** The name people see; the container's until the node has one. */
  name: string
  state: ContainerSummary['State']
  image: string
  createdS: number
  boot?: NodeBootIdentity
}

type Asked = Pick<Docker, 'listContainers' | 'readText'>

const START_HINT =
  'start one: serfnode run IMAGE, or docker run -d -v /var/run/docker.sock:/var/run/docker.sock IMAGE'

/** The containers of the engine that are nodes, stopped ones too. */
export const listNodes = async (docker: Asked): Promise<ContainerSummary[]> =>
  (await docker.listContainers({ all: true, labels: [LABEL.image] })).filter(isNode)

/**
 * The nodes of the engine, oldest first, stopped ones too. Reading who a node is starts a program in it. So
 * if each of `names` is the name of a node's container, the other nodes are left out.
 */
export const findNodes = async (
  docker: Asked,
  names: readonly (string | undefined)[] = [],
): Promise<EngineNode[]> => {
  const all = await listNodes(docker)
  const named = all.filter((one) => names.includes(primaryContainerName(one)))
  const isEnough = named.length > 0 && named.length === new Set(names).size
  return describeNodes(docker, isEnough ? named : all)
}

/** The id of the running node in the container `name`, or without a name, of the only one. */
export const findUnambiguousNode = (
  listed: readonly ContainerSummary[],
  name?: string,
): string | undefined => {
  const [found, second] = listed.filter(
    (one) => one.State === 'running' && (name === undefined || primaryContainerName(one) === name),
  )
  return second ? undefined : found?.Id
}

/** The nodes in these containers, oldest first. `known`: what has been read of them already, by container id. */
export const describeNodes = async (
  docker: Pick<Asked, 'readText'>,
  containers: readonly ContainerSummary[],
  known?: ReadonlyMap<string, NodeBootIdentity | undefined>,
): Promise<EngineNode[]> => {
  const nodes = await Promise.all(
    containers.map((summary) => describeNode(docker, summary, known?.get(summary.Id))),
  )
  return nodes
    .filter((node) => node !== undefined)
    .sort((a, b) => a.createdS - b.createdS || (a.containerId < b.containerId ? -1 : 1))
}

// Podman leaves the image's entry point out of the command.
const OTHER_COMMAND = new RegExp(
  `^(/usr/lib/serfnode/entry .|/bin/sh -c |(${Object.keys(COMMANDS).join('|')})( |$))`,
)

/**
 * The image's label is inherited by all that is made of the image: children are told by their
 * label, the CLI in a throw-away container and the steps of a `docker build` by their command.
 */
export const isNode = ({ Labels, Command }: Pick<ContainerSummary, 'Labels' | 'Command'>) =>
  Labels[LABEL.image] !== undefined &&
  getTaskId(Labels) === undefined &&
  Labels[LABEL.helper] === undefined &&
  !OTHER_COMMAND.test(Command)

/** The container's name, without the slash that Docker puts before it. */
export const primaryContainerName = ({
  Id,
  Names,
}: Pick<ContainerSummary, 'Id' | 'Names'>): string =>
  (Names[0] ?? Id.slice(0, 12)).replace(/^\//, '')

const describeNode = async (
  docker: Pick<Asked, 'readText'>,
  summary: ContainerSummary,
  known: NodeBootIdentity | undefined,
): Promise<EngineNode | undefined> => {
  const container = primaryContainerName(summary)
  const text = known ? undefined : await readNodeFile(docker, summary.Id, 'boot.json')
  if (text === 'gone') return undefined
  const boot = known ?? bootFacts(text)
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
 * A file of a node's run-time folder; undefined when it is not there or cannot be read. A stopped
 * container whose mounts have become impossible must not hide the others.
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

const bootFacts = (text: string | undefined): NodeBootIdentity | undefined => {
  try {
    const { id, name, cluster, role } = JSON.parse(text ?? '')
    const facts = { id, name, cluster, role }
    return Object.values(facts).every((one) => typeof one === 'string') ? facts : undefined
  } catch {
    // Being written, or of another version: the node is known by its container alone.
    return undefined
  }
}

/** The node called `wanted`: container name, node name, member name or start of the id. */
export const resolveNode = (nodes: readonly EngineNode[], wanted: string): EngineNode => {
  const ways: ((node: EngineNode) => boolean)[] = [
    (node) => node.container === wanted,
    (node) => node.name === wanted || node.boot?.id === wanted,
    (node) => /^[0-9a-f]{2,64}$/.test(wanted) && node.containerId.startsWith(wanted),
  ]
  for (const way of ways) {
    const [found, second] = nodes.filter(way)
    if (found && second) {
      throw new CliError('usage', `${wanted} matches ${found.container} and ${second.container}`, {
        hint: 'give the name of its container',
      })
    }
    if (found) return found
  }
  const known = nodes.map(({ container }) => container)
  throw new CliError('no-node', `no node ${wanted} on this engine`, {
    hint: known.length > 0 ? `nodes here: ${known.join(', ')}` : START_HINT,
  })
}

/** Whether `wanted` is an id as Docker prints it: `db` and `cafe` may be names of nodes elsewhere. */
export const matchesContainerId = (wanted: string, containerId: string): boolean =>
  /^[0-9a-f]{12,64}$/.test(wanted) && containerId.startsWith(wanted)

/** Whether a node of this engine has this name. */
export const isOnEngine = (nodes: readonly EngineNode[], wanted: string): boolean =>
  nodes.some(
    ({ container, containerId, name, boot }) =>
      [container, name, boot?.id].includes(wanted) || matchesContainerId(wanted, containerId),
  )

/**
 * A running node to ask on behalf of its cluster: the one called `wanted`, else the oldest that is
 * up. Throws CliError `no-node`, and `usage` with `how` to choose when nodes of several clusters run
 * and none was named.
 */
export const selectRunningNode = (
  nodes: readonly EngineNode[],
  wanted?: string,
  how = 'choose with --node NAME',
): EngineNode => {
  if (wanted !== undefined) {
    const node = resolveNode(nodes, wanted)
    if (node.state === 'running') return node
    throw new CliError('no-node', `node ${node.container} is not running (${node.state})`, {
      hint:
        node.state === 'restarting'
          ? `it keeps exiting and restarting; to see why: serfnode logs ${node.container}`
          : `start it: docker start ${node.container}`,
    })
  }
  const running = nodes.filter(({ state }) => state === 'running')
  const up = running.filter(({ boot }) => boot !== undefined)
  const clusters = new Set(up.map(({ boot }) => boot?.cluster))
  if (clusters.size > 1) {
    const choices = up.map(({ container, boot }) => `${container} (${boot?.cluster})`)
    throw new CliError('usage', `nodes of ${clusters.size} clusters run on this engine`, {
      hint: `${how}: ${choices.join(', ')}`,
    })
  }
  const node = up[0] ?? running[0]
  if (node) return node
  const stopped = nodes.map(({ container }) => container)
  throw new CliError('no-node', 'no node runs on this engine', {
    hint: stopped.length > 0 ? `start one: docker start ${stopped.join(' ')}` : START_HINT,
  })
}
