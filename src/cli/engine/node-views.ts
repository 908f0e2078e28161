import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { logLines } from '../../drivers/docker/log-lines.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { ReportedChild, ReportedNodeStatus } from '../node-status.ts'
import { parseStatus } from '../node-status.ts'
import type { EngineNode } from './nodes.ts'
import { describeNodes, isNode, primaryContainerName, readNodeFile } from './nodes.ts'

/** A node as `ps --json` prints it. */
export type EngineNodeView = {
  /** The member name, once the node has come up. */
  id?: string
  /** The name people see. */
  node: string
  container: string
  role?: string
  cluster?: string
  /** Of the container, in Docker's words; `gone` for a node that left children behind. */
  state: string
  /** Of a running node: waiting, joining, up or stopping. */
  phase?: string
  image: string
  /** As published on the host: `8080->80`. */
  ports: string[]
  warnings: string[]
  children: ReportedChild[]
}

type Asked = Pick<Docker, 'listContainers' | 'readText' | 'logs'>

/** All nodes of the engine with their children, waiting and left-behind ones too; or the node with the id `only`. */
export const listNodeViews = async (docker: Asked, only?: string): Promise<EngineNodeView[]> => {
  const all = await docker.listContainers({ all: true })
  const wanted = all.filter((one) => isNode(one) && (only === undefined || one.Id === only))
  const children = all.filter(({ Labels }) => Labels[LABEL.child] !== undefined)
  const replicas = all.filter(({ Labels }) => Labels[LABEL.replica] !== undefined)
  const readStatus = async ({ Id }: ContainerSummary) =>
    [Id, parseStatus(await readNodeFile(docker, Id, 'status.json'))] as const
  const statuses = new Map(await Promise.all(wanted.map(readStatus)))
  // A status tells who the node is, too. Each file that is read costs a program in the node.
  const nodes = await describeNodes(docker, wanted, statuses)
  const show = async (node: EngineNode): Promise<EngineNodeView> => {
    const own = children.filter(({ Labels }) => Labels[LABEL.owner] === node.containerId)
    const ports = formatPublishedPorts(all.find(({ Id }) => Id === node.containerId))
    const shown = showNode(node, ports, { own, replicas }, statuses.get(node.containerId))
    // A mistake in its settings ends it again and again, before it can report anything.
    const trouble = node.boot ? undefined : await readStartupError(docker, node.containerId)
    return trouble === undefined ? shown : { ...shown, warnings: [...shown.warnings, trouble] }
  }
  const shown = await Promise.all(nodes.map(show))
  if (only !== undefined) return shown
  const known = new Set(all.map(({ Id }) => Id))
  const orphans = children.filter(({ Labels }) => !known.has(Labels[LABEL.owner] ?? ''))
  return [...shown, ...goneNodes(orphans)]
}

const showNode = (
  node: EngineNode,
  ports: string[],
  { own, replicas }: Record<'own' | 'replicas', ContainerSummary[]>,
  status: ReportedNodeStatus | undefined,
): EngineNodeView => {
  const running = node.state === 'running'
  const told = status?.children ?? []
  // Replicas outlive the node of their host, so no label binds them to it.
  const containerOf = ({ name, container }: ReportedChild) =>
    own.find((one) => childName(one) === name) ??
    replicas.find((one) => primaryContainerName(one) === container)
  const untold = own.filter((one) => !told.some(({ name }) => name === childName(one)))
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
    children: [
      ...told.map((child) => (running ? withoutSince(child) : stopped(child, containerOf(child)))),
      ...untold.map(childOfContainer),
    ],
  }
}

const withoutSince = ({ since: _, ...child }: ReportedChild): ReportedChild => child

/** A child of a stopped node, whose last report is outdated: with the state of its container. */
const stopped = (child: ReportedChild, container: ContainerSummary | undefined): ReportedChild => {
  const { name, image, restarts } = child
  const state = container === undefined ? 'not created' : stateOf(container)
  return { name, container: child.container, image, state, restarts, warnings: [] }
}

const childOfContainer = (container: ContainerSummary): ReportedChild => ({
  name: childName(container),
  container: primaryContainerName(container),
  image: container.Image,
  state: stateOf(container),
  restarts: 0,
  warnings: [],
})

const goneNodes = (orphans: ContainerSummary[]): EngineNodeView[] => {
  const owners = new Map<string, ContainerSummary[]>()
  for (const one of orphans) {
    const owner = one.Labels[LABEL.owner] ?? ''
    owners.set(owner, [...(owners.get(owner) ?? []), one])
  }
  return [...owners].map(([owner, children]) => ({
    node: children[0]?.Labels[LABEL.node] ?? owner.slice(0, 12),
    container: children[0]?.Labels[LABEL.nodeContainer] ?? owner.slice(0, 12),
    state: 'gone',
    image: '',
    ports: [],
    warnings: ['the node was removed, but not its children; to remove them: serfnode gc'],
    children: children.map(childOfContainer),
  }))
}

const childName = ({ Labels }: ContainerSummary): string => Labels[LABEL.child] ?? ''
// Our word for what Docker calls exited, as in a running node's own list.
const stateOf = ({ State }: ContainerSummary): string => (State === 'exited' ? 'stopped' : State)

/** Published ports, each once: IPv4 and IPv6 stand as two in Docker's list. */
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
  return [...new Set(texts)].sort(byNumber)
}

const byNumber = (a: string, b: string): number =>
  Number.parseInt(a, 10) - Number.parseInt(b, 10) || (a < b ? -1 : 1)

const LINES = 20
const BEGIN = 'serfnode: '

/** The last error with which the agent of a node has ended, from its log. */
export const readStartupError = async (
  docker: Pick<Docker, 'logs'>,
  containerId: string,
): Promise<string | undefined> => {
  let last: string | undefined
  try {
    for await (const { text } of logLines(docker.logs(containerId, { tail: LINES }))) {
      if (text.startsWith(BEGIN)) last = text.slice(BEGIN.length)
    }
  } catch (error) {
    // Removed meanwhile, or its log cannot be read: its state is shown without a reason.
    if (!isDockerError(error)) throw error
  }
  return last
}
