import { type LabClusterOptions, startCluster } from '../../test/support/lab/cluster.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { until } from '../kit/until.ts'
import { type LabSerf, startSerfs, untilSerfsConverged } from './lab-serfs.ts'
import { isConverged, type WatchedNode, watchNode } from './watched-node.ts'

/** Nodes and bare Serf agents on the same hosts, so that every fault hits both. */
export type PairedCluster = { lab: Lab; nodes: WatchedNode[]; serfs: LabSerf[] }

export const startPairedCluster = async (
  lab: Lab,
  signal: AbortSignal,
  options: LabClusterOptions & { serf?: Record<string, unknown> } = {},
): Promise<PairedCluster> => {
  const started = await startCluster(lab, options)
  const nodes = await Promise.all(started.map((node) => watchNode(lab, node)))
  const serfs = await startSerfs(lab, signal, options.serf)
  return { lab, nodes, serfs }
}

/** Waits until the nodes and the bare Serf agents have both converged. */
export const untilConverged = async (
  { nodes, serfs }: Pick<PairedCluster, 'nodes' | 'serfs'>,
  signal: AbortSignal,
): Promise<void> => {
  const converged = () => isConverged(nodes) || undefined
  await until('the nodes know each other', converged, { signal, withinMs: 120_000, everyMs: 50 })
  await untilSerfsConverged(serfs, signal)
}

/** Powers hosts on again and starts their containers. */
export const bootHosts = async (
  { lab, nodes, serfs }: PairedCluster,
  hosts: readonly string[],
): Promise<void> => {
  await Promise.all(
    hosts.map(async (name) => {
      await lab.boot(name)
      const members = [...nodes, ...serfs].filter(({ host }) => {
        return (typeof host === 'string' ? host : host.name) === name
      })
      for (const { memberLog } of members) memberLog.clear()
      await lab.host(name).docker('start', ...containerNames(members))
    }),
  )
}

const containerNames = (members: readonly (WatchedNode | LabSerf)[]): string[] =>
  members.map((member) => ('node' in member ? member.node.container : member.container))

/** A random delay, so that faults are not in phase with Serf's 1 s probe interval. */
export const randomDelayMs = (): number => 500 + Math.random() * 1_000
