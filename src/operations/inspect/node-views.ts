import { comparePortKeys } from '../../cluster/catalog/ports.ts'
import {
  describeNodes,
  HOST_ROLE,
  isNode,
  type NodeOnEngine,
  primaryContainerName,
  readNodeFile,
  readNodeIdentity,
} from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { logLines } from '../../drivers/docker/log-lines.ts'
import { groupBy } from '../../lib/group-by.ts'
import type { Advice } from '../../lib/steps.ts'
import { LABEL } from '../../runtime/labels.ts'
import {
  parseStatus,
  type ReportedChild,
  type ReportedNodeStatus,
} from '../../views/node-status.ts'

/** A node as `ps --json` prints it. */
export type EngineNodeView = {
  /** The member id, once the node is up. */
  id?: string
  /** The node name. */
  node: string
  container: string
  role?: string
  cluster?: string
  /** Docker's state of the container; `gone` for a removed node that left children behind. */
  state: string
  /** Only for a running node: waiting, joining, up, drained or stopping. */
  phase?: string
  image: string
  /** As published on the host: `8080->80`. */
  ports: string[]
  warnings: string[]
  steps?: Advice['steps']
  children: ReportedChild[]
}

type NodeViewEngine = Pick<Docker, 'listContainers' | 'readText' | 'logs'>

/**
 * Lists the engine's nodes with their children, including waiting and orphaned ones; or just the
 * node `only`.
 */
export const listNodeViews = async (
  docker: NodeViewEngine,
  only?: string,
): Promise<EngineNodeView[]> => {
  const containers = await docker.listContainers({ all: true })
  const nodeContainers = containers.filter(
    (summary) => isNode(summary) && (only === undefined || summary.Id === only),
  )
  const children = containers.filter(({ Labels }) => Labels[LABEL.child] !== undefined)
  const replicas = containers.filter(({ Labels }) => Labels[LABEL.replica] !== undefined)
  const readStatus = async ({ Id }: ContainerSummary) =>
    [Id, parseStatus(await readNodeFile(docker, Id, 'status.json'))] as const
  const statuses = new Map(await Promise.all(nodeContainers.map(readStatus)))
  // The status also identifies the node. Reusing it saves an exec per node.
  const nodes = await describeNodes(docker, nodeContainers, statuses)
  const toView = async (node: NodeOnEngine): Promise<EngineNodeView> => {
    const owned = children.filter(({ Labels }) => Labels[LABEL.owner] === node.containerId)
    const ports = formatPublishedPorts(containers.find(({ Id }) => Id === node.containerId))
    const view = toNodeView(node, ports, { owned, replicas }, statuses.get(node.containerId))
    // A node with invalid settings exits before it can write a status, so read its log.
    const startupError = node.boot ? undefined : await readStartupError(docker, node.containerId)
    return startupError === undefined
      ? view
      : { ...view, warnings: [...view.warnings, startupError] }
  }
  const views = await Promise.all(nodes.map(toView))
  if (only !== undefined) return views
  const containerIds = new Set(containers.map(({ Id }) => Id))
  const orphans = children.filter(({ Labels }) => !containerIds.has(Labels[LABEL.owner] ?? ''))
  return [...views, ...toRemovedNodes(orphans)]
}

/** For text output: renames the node of a host to the host's name. Works for a stopped node too. */
export const withHostNames = (
  docker: Pick<Docker, 'readText'>,
  views: readonly EngineNodeView[],
): Promise<EngineNodeView[]> =>
  Promise.all(
    views.map(async (view) => {
      if (view.role !== HOST_ROLE) return view
      const identity = await readNodeIdentity(docker, view.container)
      return { ...view, node: identity?.machine ?? view.node }
    }),
  )

const toNodeView = (
  node: NodeOnEngine,
  ports: string[],
  { owned, replicas }: Record<'owned' | 'replicas', ContainerSummary[]>,
  status: ReportedNodeStatus | undefined,
): EngineNodeView => {
  const running = node.state === 'running'
  const reported = status?.children ?? []
  // Replicas outlive their host's node, so no label ties them to it.
  const findContainer = ({ name, container }: ReportedChild) =>
    owned.find((summary) => childName(summary) === name) ??
    replicas.find((summary) => primaryContainerName(summary) === container)
  const unreported = owned.filter(
    (summary) => !reported.some(({ name }) => name === childName(summary)),
  )
  const { role, cluster } = status ?? node.boot ?? {}
  return {
    ...(node.boot && { id: node.boot.id }),
    node: node.name,
    container: node.container,
    ...(role !== undefined && { role }),
    ...(cluster !== undefined && { cluster }),
    state: node.state,
    ...(running && status && { phase: status.phase }),
    image: node.image,
    ports,
    // The last warnings of a stopped node no longer apply.
    warnings: running ? (status?.warnings ?? []) : [],
    ...(running && status?.steps && { steps: status.steps }),
    children: [
      ...reported.map((child) =>
        running ? withoutSince(child) : toStoppedChild(child, findContainer(child)),
      ),
      ...unreported.map(toUnreportedChild),
    ],
  }
}

const withoutSince = ({ since: _, ...child }: ReportedChild): ReportedChild => child

/** The last report of a stopped node is outdated, so take the child's state from its container. */
const toStoppedChild = (
  child: ReportedChild,
  container: ContainerSummary | undefined,
): ReportedChild => {
  const { name, image, restarts } = child
  const state = container === undefined ? 'not created' : containerState(container)
  return { name, container: child.container, image, state, restarts, warnings: [] }
}

const toUnreportedChild = (container: ContainerSummary): ReportedChild => ({
  name: childName(container),
  container: primaryContainerName(container),
  image: container.Image,
  state: containerState(container),
  restarts: 0,
  warnings: [],
})

const toRemovedNodes = (orphans: ContainerSummary[]): EngineNodeView[] => {
  const owners = groupBy(orphans, ({ Labels }) => Labels[LABEL.owner] ?? '')
  return [...owners].map(([owner, children]) => ({
    node: children[0]?.Labels[LABEL.node] ?? owner.slice(0, 12),
    container: children[0]?.Labels[LABEL.nodeContainer] ?? owner.slice(0, 12),
    state: 'gone',
    image: '',
    ports: [],
    warnings: ['the node was removed, but not its children'],
    steps: [{ text: 'to remove them', command: 'serfnode gc' }],
    children: children.map(toUnreportedChild),
  }))
}

const childName = ({ Labels }: ContainerSummary): string => Labels[LABEL.child] ?? ''
// A running node reports Docker's `exited` as `stopped`; use the same word.
const containerState = ({ State }: ContainerSummary): string =>
  State === 'exited' ? 'stopped' : State

/** Published ports without duplicates: Docker lists IPv4 and IPv6 separately. */
export const formatPublishedPorts = (
  container: Pick<ContainerSummary, 'Ports'> | undefined,
): string[] => {
  const published = (container?.Ports ?? []).filter(({ PublicPort }) => PublicPort !== undefined)
  const texts = published.map(({ IP, PrivatePort, PublicPort, Type }) => {
    const local = IP && !['0.0.0.0', '::'].includes(IP) ? `${IP}:` : ''
    const suffix = Type === 'tcp' ? '' : `/${Type}`
    const mapped = PublicPort === PrivatePort ? `${PublicPort}` : `${PublicPort}->${PrivatePort}`
    return `${local}${mapped}${suffix}`
  })
  return [...new Set(texts)].sort(comparePortKeys)
}

const LOG_TAIL_LINES = 20
const ERROR_PREFIX = 'serfnode: '

/** The error with which the node's agent last exited, from its log. */
const readStartupError = async (
  docker: Pick<Docker, 'logs'>,
  containerId: string,
): Promise<string | undefined> => {
  let last: string | undefined
  try {
    for await (const { text } of logLines(docker.logs(containerId, { tail: LOG_TAIL_LINES }))) {
      if (text.startsWith(ERROR_PREFIX)) last = text.slice(ERROR_PREFIX.length)
    }
  } catch (error) {
    // The container was removed, or its log is unreadable: show its state without a reason.
    if (!isDockerError(error)) throw error
  }
  return last
}
