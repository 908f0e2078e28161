import type { EngineNodeView } from '../engine/node-views.ts'
import { formatAge } from '../input/duration.ts'
import type { ReportedChild } from '../node-status.ts'
import type { Screen, Style } from './screen.ts'
import { type Column, renderTable } from './table.ts'

type Shown = Pick<EngineNodeView, 'state' | 'phase' | 'warnings' | 'children'>

/** One line of a table: a node, or one of its children. */
export type NodeRow<Node extends Shown> = { node: Node; child?: ReportedChild }

type Row = NodeRow<EngineNodeView>

const STYLES: Record<string, Style> = {
  running: 'green',
  up: 'green',
  done: 'green',
  backoff: 'red',
  unhealthy: 'red',
  dead: 'red',
  gone: 'red',
  failed: 'red',
  silent: 'red',
  waiting: 'yellow',
  joining: 'yellow',
  drained: 'yellow',
  pulling: 'yellow',
  starting: 'yellow',
}

export const NO_NODE = 'no node on this Docker engine; to start one: serfnode run IMAGE'

/** The style for the state of a node or child. */
export const stateStyle = (state: string): Style => STYLES[state] ?? 'dim'

export const rowState = ({ node, child }: NodeRow<Shown>): string =>
  child ? childState(child) : (node.phase ?? node.state)

/** One word for a child. One that runs but gets no connections is `starting` or `unhealthy`. */
export const childState = ({ state, health }: Pick<ReportedChild, 'state' | 'health'>): string =>
  state === 'running' && health && health.status !== 'healthy' ? health.status : state

// Docker names an image by its id when the name has moved on to another.
export const formatImage = (image: string): string =>
  image.replace(/^sha256:([0-9a-f]{12}).*/, '$1')

/** Why a child is in its state, and when it is tried again. */
export const formatChildReason = (child: ReportedChild, nowMs: number): string => {
  const { state, restarts, next_try, waiting_for, warnings, health } = child
  const reason = withLastLine(child)
  const next = next_try === undefined ? Number.NaN : Date.parse(next_try) - nowMs
  const parts = [
    waiting_for && waiting_for.length > 0 ? `waits for ${waiting_for.join(', ')}` : '',
    // A child that runs and never ended has nothing to explain.
    state !== 'running' ? reason : restarts > 0 && reason ? `before: ${reason}` : '',
    health?.status === 'unhealthy' ? illnessOf(health, nowMs) : '',
    health?.status === 'starting' ? 'its health check has not succeeded yet' : '',
    next > 0 ? `next try in ${formatAge(next)}` : '',
    ...warnings,
  ]
  return parts.filter(Boolean).join('; ')
}

const withLastLine = ({ state, last_reason = '', last_lines = [] }: ReportedChild): string => {
  // What a child wrote does not explain why somebody stopped it.
  const last = state === 'stopped' ? undefined : last_lines.at(-1)
  return last_reason === '' || last === undefined ? last_reason : `${last_reason}: "${last}"`
}

const illnessOf = (
  { since, output }: NonNullable<ReportedChild['health']>,
  nowMs: number,
): string => {
  const last = output?.split('\n').at(-1)
  const what = last === undefined ? '' : `: "${last}"`
  return `unhealthy for ${formatAge(nowMs - Date.parse(since))}${what}`
}

/** On a terminal a child stands below its node; elsewhere each line is one for grep. */
const nameOf = ({ node, child }: Row, isTree: boolean): string => {
  if (child === undefined) return node.node
  return isTree ? `  ${child.name}` : `${node.node}/${child.name}`
}

/** Why a node or child is in its state, on lines of its own where there is no room. */
export const reasonColumn = (nowMs: number, rank: number): Column<NodeRow<Shown>> => ({
  title: 'REASON',
  value: ({ node, child }) => (child ? formatChildReason(child, nowMs) : node.warnings.join('; ')),
  rank,
  cut: 'below',
  optional: true,
})

const columnsOf = (nowMs: number, isTree: boolean): Column<Row>[] => [
  { title: 'NODE', value: (row) => nameOf(row, isTree), rank: 0, least: 12 },
  {
    title: 'STATE',
    value: rowState,
    style: (row) => stateStyle(rowState(row)),
    rank: 1,
    cut: 'never',
  },
  {
    title: 'RESTARTS',
    value: ({ child }) => (child ? String(child.restarts) : ''),
    rank: 2,
    cut: 'never',
  },
  { title: 'CONTAINER', value: ({ node, child }) => (child ?? node).container, rank: 4, least: 16 },
  {
    title: 'IMAGE',
    value: ({ node, child }) => formatImage((child ?? node).image),
    rank: 6,
    least: 16,
  },
  {
    title: 'PORTS',
    value: ({ node, child }) => (child ? '' : node.ports.join(', ')),
    rank: 5,
    least: 14,
    cut: 'end',
    optional: true,
  },
  reasonColumn(nowMs, 3),
]

/** Nodes, each followed by its children. `columnsOf` is told whether a person reads them on a terminal. */
export const renderRows = <Node extends Shown>(
  nodes: readonly Node[],
  columnsOf: (isTree: boolean) => Column<NodeRow<Node>>[],
  screen: Pick<Screen, 'columns' | 'paint'>,
): string => {
  const rows = nodes.flatMap((node): NodeRow<Node>[] => [
    { node },
    ...node.children.map((child) => ({ node, child })),
  ])
  return renderTable(columnsOf(screen.columns !== undefined), rows, screen)
}

/** Nodes with their children, as `ps` prints them. */
export const renderNodes = (
  nodes: readonly EngineNodeView[],
  screen: Pick<Screen, 'columns' | 'paint'>,
  nowMs: number,
): string => renderRows(nodes, (isTree) => columnsOf(nowMs, isTree), screen)
