import type { Screen } from '../../lib/terminal/screen.ts'
import type { ClusterNodeView } from '../../operations/inspect/cluster-view.ts'
import {
  formatImage,
  type NodeRow,
  reasonColumn,
  renderRows,
  rowState,
  stateStyle,
} from './node-table.ts'
import type { Column } from './table.ts'

type ClusterRow = NodeRow<ClusterNodeView>

/**
 * On a terminal, host and node appear once, above the children. Otherwise each line repeats them,
 * for grep.
 */
const clusterColumns = (nowMs: number, isTree: boolean, prefix?: string): Column<ClusterRow>[] => [
  {
    title: 'HOST',
    value: ({ node, child }) => (child && isTree ? '' : (node.host ?? '')),
    rank: 3,
    minWidth: 15,
    optional: true,
  },
  {
    title: 'NODE',
    value: ({ node, child }) => (child && isTree ? '' : node.node),
    rank: 0,
    minWidth: 12,
  },
  { title: 'CHILD', value: ({ child }) => child?.name ?? '', rank: 1, minWidth: 8, optional: true },
  {
    title: 'STATE',
    value: rowState,
    style: (row) => stateStyle(rowState(row)),
    rank: 2,
    overflow: 'never',
  },
  {
    title: 'CONTAINER',
    value: ({ node, child }) => (child ?? node).container ?? '',
    rank: 8,
    minWidth: 12,
    optional: true,
  },
  {
    title: 'IMAGE',
    value: ({ child }) => formatImage(child?.image ?? ''),
    rank: 5,
    minWidth: 16,
    optional: true,
  },
  {
    title: 'VERSION',
    value: ({ node, child }) => (child ? '' : (node.version ?? '')),
    rank: 7,
    overflow: 'never',
  },
  {
    title: 'PORTS',
    value: ({ node, child }) => (child ? '' : node.ports.join(', ')),
    rank: 6,
    minWidth: 8,
    overflow: 'end',
    optional: true,
  },
  reasonColumn(nowMs, 4, prefix),
]

/** The nodes of a cluster with their children, as `ps --cluster` prints them. */
export const renderCluster = (
  nodes: readonly ClusterNodeView[],
  screen: Pick<Screen, 'columns' | 'paint'>,
  nowMs: number,
  prefix?: string,
): string => renderRows(nodes, (isTree) => clusterColumns(nowMs, isTree, prefix), screen)
