import { memberDisplayState, UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { listWarnings } from '../../lib/steps.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import type { EngineNodeView } from '../../operations/inspect/node-views.ts'
import { CRASH_LOOP, taskState } from '../../spec/task/task-state.ts'
import type { ReportedChild } from '../../views/node-status.ts'
import { formatChildReason } from '../../views/text/task-reason.ts'
import { type Column, renderTable } from './table.ts'

type TableNode = Pick<EngineNodeView, 'state' | 'phase' | 'warnings' | 'children'>

/** One line of a table: a node, or one of its children. */
export type NodeRow<Node extends TableNode> = { node: Node; child?: ReportedChild }

type EngineNodeRow = NodeRow<EngineNodeView>

const STATE_STYLES: Record<string, Style> = {
  running: 'green',
  up: 'green',
  done: 'green',
  backoff: 'red',
  [CRASH_LOOP]: 'red',
  unhealthy: 'red',
  degraded: 'red',
  dead: 'red',
  removed: 'red',
  failed: 'red',
  'node-stopped': 'red',
  [UNREACHABLE]: 'red',
  waiting: 'yellow',
  unknown: 'yellow',
  joining: 'yellow',
  drained: 'yellow',
  pulling: 'yellow',
  starting: 'yellow',
}

/** The words for those node states in JSON output that people should not read as they are. */
const NODE_STATE_WORDS = new Map<string, string>([
  ['gone', 'removed'],
  ['silent', UNREACHABLE],
  ...['failed', 'leaving', 'none'].map((status) => [status, memberDisplayState(status)] as const),
])

export const describeNoNode = (prefix: string): string =>
  `no node on this Docker engine; to start one: ${prefix} run IMAGE`

/** The style for the state of a node or child. */
export const stateStyle = (state: string): Style => STATE_STYLES[state] ?? 'dim'

export const rowState = ({ node, child }: NodeRow<TableNode>): string =>
  child ? taskState(child) : (node.phase ?? NODE_STATE_WORDS.get(node.state) ?? node.state)

// Docker shows an image by its id once its tag has moved to another image.
export const formatImage = (image: string): string =>
  image.replace(/^sha256:([0-9a-f]{12}).*/, '$1')

/** On a terminal a child is indented below its node. Otherwise each line names both, for grep. */
const rowName = ({ node, child }: EngineNodeRow, isTree: boolean): string => {
  if (child === undefined) return node.node
  return isTree ? `  ${child.name}` : `${node.node}/${child.name}`
}

/** Why a node or child is in its state; moves below the row if it does not fit. */
export const reasonColumn = (
  nowMs: number,
  rank: number,
  prefix?: string,
): Column<NodeRow<TableNode>> => ({
  title: 'REASON',
  value: ({ node, child }) =>
    child ? formatChildReason(child, nowMs) : listWarnings(node, prefix).join('; '),
  rank,
  overflow: 'below',
  optional: true,
})

const nodeColumns = (nowMs: number, isTree: boolean, prefix?: string): Column<EngineNodeRow>[] => [
  { title: 'NODE', value: (row) => rowName(row, isTree), rank: 0, minWidth: 12 },
  {
    title: 'STATE',
    value: rowState,
    style: (row) => stateStyle(rowState(row)),
    rank: 1,
    overflow: 'never',
  },
  {
    title: 'RESTARTS',
    value: ({ child }) => (child ? String(child.restarts) : ''),
    rank: 2,
    overflow: 'never',
  },
  {
    title: 'CONTAINER',
    value: ({ node, child }) => (child ?? node).container,
    rank: 4,
    minWidth: 16,
  },
  {
    title: 'IMAGE',
    value: ({ node, child }) => formatImage((child ?? node).image),
    rank: 6,
    minWidth: 16,
  },
  {
    title: 'PORTS',
    value: ({ node, child }) => (child ? '' : node.ports.join(', ')),
    rank: 5,
    minWidth: 14,
    overflow: 'end',
    optional: true,
  },
  reasonColumn(nowMs, 3, prefix),
]

/** Renders nodes, each followed by its children. `isTree` is true on a terminal. */
export const renderRows = <Node extends TableNode>(
  nodes: readonly Node[],
  createColumns: (isTree: boolean) => Column<NodeRow<Node>>[],
  screen: Pick<Screen, 'columns' | 'paint'>,
): string => {
  const rows = nodes.flatMap((node): NodeRow<Node>[] => [
    { node },
    ...node.children.map((child) => ({ node, child })),
  ])
  return renderTable(createColumns(screen.columns !== undefined), rows, screen)
}

/** Nodes with their children, as `ps` prints them. */
export const renderNodes = (
  nodes: readonly EngineNodeView[],
  screen: Pick<Screen, 'columns' | 'paint'>,
  nowMs: number,
  prefix?: string,
): string => renderRows(nodes, (isTree) => nodeColumns(nowMs, isTree, prefix), screen)
