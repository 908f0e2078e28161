import type { Partition } from '../../../src/cluster/partition/partition.ts'
import { eventually, PATIENCE_MS } from '../eventually.ts'
import type { Lab } from './lab.ts'
import { type LabNode, publishedAt, startNode } from './nodes.ts'

const TOKEN_FILE = '/srv/cluster.token'
const PEER_CHANNEL = ['-p', '7947:7947']

export type LabClusterOptions = {
  /** Environment variables of every node. */
  env?: Record<string, string>
  /** Arguments of every node's `docker run`. */
  args?: readonly string[]
  /** Whether the nodes get the first one's address as PEER, in addition to its token. */
  hasPeer?: boolean
}

/** Starts one node per host (`n1` on `h1`) in one cluster, and waits until all see each other. */
export const startCluster = async (
  lab: Lab,
  { env = {}, args = [], hasPeer = true }: LabClusterOptions = {},
): Promise<LabNode[]> => {
  const [first, ...rest] = lab.hosts
  if (!first) throw new RangeError('a lab without a host')
  const start = (host: (typeof lab.hosts)[number], extraEnv: Record<string, string> = {}) => {
    const published = publishedAt(host)
    const mounts = host === first ? [] : ['-v', `${TOKEN_FILE}:/token:ro`]
    return startNode(host, {
      role: host.name.replace('h', 'n'),
      args: [...published.args, ...PEER_CHANNEL, ...mounts, ...args],
      env: { ...published.env, ...env, ...extraEnv },
    })
  }
  const founder = await start(first)
  await founder.inside('/me')
  const token = await founder.inside('serfnode', 'token')
  const others = rest.map(async (host) => {
    await host.write(TOKEN_FILE, token)
    const peer = hasPeer && { PEER: first.address }
    return start(host, { SERFNODE_TOKEN_FILE: '/token', ...peer })
  })
  const nodes = [founder, ...(await Promise.all(others))]
  await untilConnected(nodes)
  return nodes
}

/** `/serfnode/partition.json`, as the node's children read it. */
export const readPartition = async (node: LabNode): Promise<Partition> =>
  JSON.parse(await node.inside('cat', '/serfnode/partition.json'))

/** Waits until the node's partition state has these fields, and returns it. */
export const untilPartition = async (
  node: LabNode,
  expected: Partial<Partition>,
  within = PATIENCE_MS,
): Promise<Partition> =>
  eventually(
    async () => {
      const partition = await readPartition(node)
      for (const [key, value] of Object.entries(expected)) {
        if (JSON.stringify(partition[key as keyof Partition]) === JSON.stringify(value)) continue
        const text = JSON.stringify(partition)
        throw new Error(`${node.container}: ${text}; wanted ${JSON.stringify(expected)}`)
      }
      return partition
    },
    { within, every: 100 },
  )

/** Waits until every node sees all the others and misses none. */
export const untilConnected = async (
  nodes: readonly LabNode[],
  within = PATIENCE_MS,
): Promise<void> => {
  const connected = { split: false, isolated: false, seen: nodes.length, known: nodes.length }
  await Promise.all(nodes.map((node) => untilPartition(node, connected, within)))
}
