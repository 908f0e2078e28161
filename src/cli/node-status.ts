import type { Ports } from '../cluster/catalog/node-info.ts'
import type { MissingMember, Partition } from '../cluster/partition/partition.ts'
import type { TaskStatus } from '../spec/task/status.ts'

/** A child as commands show it. A node of another version may have other states, or no `since`. */
export type ReportedChild = Omit<TaskStatus, 'state' | 'since' | 'health'> & {
  state: string
  since?: string
  health?: { status: string; since: string; output?: string }
}

/** How much of the cluster the node sees. */
export type ReportedPartition = Omit<Partition, 'missing'> & {
  missing: (Omit<MissingMember, 'state'> & { state: string })[]
}

/** What the node advertises to others, under the names of NodeInfo. */
const TOLD = [
  ...(['version', 'timestamp', 'reach', 'relay', 'peer_port', 'epoch'] as const),
  ...(['serf_ip', 'serf_port', 'service_ip', 'service_port'] as const),
] as const

/** The content of a node's status.json; nodes of older versions lack the optional parts. */
export type ReportedNodeStatus = {
  id: string
  name: string
  role: string
  cluster: string
  phase: string
  ports?: Ports
  warnings: string[]
  partition?: ReportedPartition
  children: ReportedChild[]
} & { [K in (typeof TOLD)[number]]?: string }

/** The status in `text`; undefined when there is none, or one of a version that we cannot read. */
export const parseStatus = (text: string | undefined): ReportedNodeStatus | undefined => {
  try {
    return nodeStatus(JSON.parse(text ?? ''))
  } catch {
    // Missing or unreadable: the caller still has what the containers show.
    return undefined
  }
}

const nodeStatus = (found: unknown): ReportedNodeStatus => {
  const { id, name, role, cluster, phase, ports, ...rest } = record(found)
  const { warnings = [], children = [], partition } = rest
  const told = TOLD.flatMap((key) => (rest[key] === undefined ? [] : [[key, text(rest[key])]]))
  return {
    id: text(id),
    name: text(name),
    role: text(role),
    cluster: text(cluster),
    phase: text(phase),
    ...Object.fromEntries(told),
    ...(ports !== undefined && { ports: portsOf(ports) }),
    warnings: list(warnings, text),
    ...(partition !== undefined && { partition: partitionOf(partition) }),
    children: list(children, shownChild),
  }
}

const shownChild = (found: unknown): ReportedChild => {
  const { name, container, image, state, restarts, warnings = [], ...rest } = record(found)
  const { since, last_reason, last_lines, next_try, waiting_for, health } = rest
  if (typeof restarts !== 'number') throw new TypeError('not a number')
  return {
    name: text(name),
    container: text(container),
    image: text(image),
    state: text(state),
    ...(since !== undefined && { since: text(since) }),
    restarts,
    ...(last_reason !== undefined && { last_reason: text(last_reason) }),
    ...(last_lines !== undefined && { last_lines: list(last_lines, text) }),
    ...(health !== undefined && { health: healthOf(health) }),
    ...(next_try !== undefined && { next_try: text(next_try) }),
    ...(waiting_for !== undefined && { waiting_for: list(waiting_for, text) }),
    warnings: list(warnings, text),
  }
}

const healthOf = (found: unknown): NonNullable<ReportedChild['health']> => {
  const { status, since, output } = record(found)
  return {
    status: text(status),
    since: text(since),
    ...(output !== undefined && { output: text(output) }),
  }
}

const partitionOf = (found: unknown): ReportedPartition => {
  const { split, isolated, seen, known, missing } = record(found)
  const isNumbers = typeof seen === 'number' && typeof known === 'number'
  if (typeof split !== 'boolean' || typeof isolated !== 'boolean' || !isNumbers) {
    throw new TypeError('not a partition')
  }
  return { split, isolated, seen, known, missing: list(missing, missingMember) }
}

const missingMember = (found: unknown): ReportedPartition['missing'][number] => {
  const { id, name, role, state, since } = record(found)
  return {
    id: text(id),
    name: text(name),
    role: text(role),
    state: text(state),
    since: text(since),
  }
}

const portsOf = (found: unknown): Ports =>
  Object.fromEntries(Object.entries(record(found)).map(([key, to]) => [key, list(to, text)]))

const record = (found: unknown): Record<string, unknown> => {
  if (typeof found !== 'object' || found === null) throw new TypeError('not an object')
  return found as Record<string, unknown>
}

const text = (found: unknown): string => {
  if (typeof found !== 'string') throw new TypeError('not a text')
  return found
}

const list = <T>(found: unknown, each: (one: unknown) => T): T[] => {
  if (!Array.isArray(found)) throw new TypeError('not a list')
  return found.map(each)
}
