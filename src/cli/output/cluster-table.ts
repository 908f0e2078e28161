import type { ClusterNodeView } from '../remote/cluster-view.ts'
import {
  formatImage,
  type NodeRow,
  reasonColumn,
  renderRows,
  rowState,
  stateStyle,
} from './node-table.ts'
import type { Screen } from './screen.ts'
import type { Column } from './table.ts'

type Row = NodeRow<ClusterNodeView>

/** On a terminal host and node stand once, above the children; elsewhere each line is one for grep. */
const columnsOf = (nowMs: number, isTree: boolean): Column<Row>[] => [
  {
    title: 'HOST',
    value: ({ node, child }) => (child && isTree ? '' : (node.host ?? '')),
    rank: 3,
    least: 15,
    optional: true,
  },
  {
    title: 'NODE',
    value: ({ node, child }) => (child && isTree ? '' : node.node),
    rank: 0,
    least: 12,
  },
  { title: 'CHILD', value: ({ child }) => child?.name ?? '', rank: 1, least: 8, optional: true },
  {
    title: 'STATE',
    value: rowState,
    style: (row) => stateStyle(rowState(row)),
    rank: 2,
    cut: 'never',
  },
  {
    title: 'CONTAINER',
    value: ({ node, child }) => (child ?? node).container ?? '',
    rank: 8,
    least: 12,
    optional: true,
  },
  {
    title: 'IMAGE',
    value: ({ child }) => formatImage(child?.image ?? ''),
    rank: 5,
    least: 16,
    optional: true,
  },
  {
    title: 'VERSION',
    value: ({ node, child }) => (child ? '' : (node.version ?? '')),
    rank: 7,
    cut: 'never',
  },
  {
    title: 'PORTS',
    value: ({ node, child }) => (child ? '' : node.ports.join(', ')),
    rank: 6,
    least: 8,
    cut: 'end',
    optional: true,
  },
  reasonColumn(nowMs, 4),
]

/** The nodes of a cluster with their children, as `ps --cluster` prints them. */
export const renderCluster = (
  nodes: readonly ClusterNodeView[],
  screen: Pick<Screen, 'columns' | 'paint'>,
  nowMs: number,
): string => renderRows(nodes, (isTree) => columnsOf(nowMs, isTree), screen)
