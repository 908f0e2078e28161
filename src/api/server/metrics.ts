import type { Counter as CounterType } from 'prom-client'
import Counter from 'prom-client/lib/counter.js'
import Gauge from 'prom-client/lib/gauge.js'
import Histogram from 'prom-client/lib/histogram.js'
import Registry from 'prom-client/lib/registry.js'
import type { NodeApi } from './node-api.ts'

const MEMBER_STATUSES = ['alive', 'leaving', 'left', 'failed'] as const
const CHANNELS = ['ok', 'unreachable', 'none', 'unknown'] as const
const MISSING = ['cut or dead', 'no gossip', 'not reached'] as const
const SECONDS = [0.001, 0.005, 0.02, 0.1, 0.5, 2]

/** The numbers of this node in the words of Prometheus; they are read when somebody asks. */
export const createMetrics = (api: NodeApi) => {
  const registers = [new Registry()]
  const gauge = (name: string, help: string, labelNames: string[], set: (is: Set) => void) =>
    new Gauge({
      name: `serfnode_${name}`,
      help,
      labelNames,
      registers,
      collect() {
        this.reset()
        set((value, labels) => this.set(labels ?? {}, value))
      },
    })
  const total = (name: string, help: string, labelNames: string[], set: (is: Set) => void) =>
    new Counter({
      name: `serfnode_${name}_total`,
      help,
      labelNames,
      registers,
      collect(this: CounterType) {
        this.reset()
        set((value, labels) => this.inc(labels ?? {}, value))
      },
    })
  clusterNumbers(api, gauge)
  nodeNumbers(api, { gauge, total })
  handlerNumbers(api, { gauge, total })
  peerNumbers(api, { gauge, total })
  splitNumbers(api, gauge)
  trustNumbers(api, total)
  processNumbers({ gauge, total })

  const requests = new Counter({
    name: 'serfnode_http_requests_total',
    help: 'HTTP requests that were answered.',
    labelNames: ['route', 'status'],
    registers,
  })
  const durations = new Histogram({
    name: 'serfnode_http_request_duration_seconds',
    help: 'Time from a request to the end of its answer, without watches and streams.',
    buckets: SECONDS,
    registers,
  })
  return {
    text: (): Promise<string> => registers[0]!.metrics(),
    type: registers[0]!.contentType,
    /** `route` is a path of the table, so that callers cannot make up labels. */
    answered: (route: string, status: number, seconds: number | undefined): void => {
      requests.inc({ route, status })
      if (seconds !== undefined) durations.observe(seconds)
    },
  }
}

export type ApiMetrics = ReturnType<typeof createMetrics>

type Set = (value: number, labels?: Record<string, string>) => void
type Define = (name: string, help: string, labelNames: string[], set: (is: Set) => void) => unknown
type Kinds = { gauge: Define; total: Define }

const clusterNumbers = ({ catalog }: NodeApi, gauge: Define): void => {
  gauge('members', 'Members that this node knows of.', ['status'], (is) => {
    const { counts } = catalog.snapshot()
    for (const status of MEMBER_STATUSES) is(counts[status], { status })
  })
  gauge('services', 'Services of live members.', [], (is) => is(catalog.snapshot().counts.services))
  gauge('stale', '1 while Serf does not answer.', [], (is) => is(catalog.snapshot().stale ? 1 : 0))
}

const nodeNumbers = ({ node, events }: NodeApi, { gauge, total }: Kinds): void => {
  gauge('info', 'This node.', ['id', 'role', 'cluster', 'version'], (is) => {
    const { id, role, cluster, version } = node.status()
    is(1, { id, role, cluster, version })
  })
  gauge('children', 'Children of this node.', ['state'], (is) => {
    const states = new Map<string, number>()
    for (const { state } of node.status().children) states.set(state, (states.get(state) ?? 0) + 1)
    for (const [state, count] of states) is(count, { state })
  })
  gauge('child_healthy', 'Whether a child with a health check is healthy.', ['child'], (is) => {
    for (const { name, health } of node.status().children) {
      if (health) is(health.status === 'healthy' ? 1 : 0, { child: name })
    }
  })
  gauge(
    'child_health_since_seconds',
    'The Unix time at which its health last changed.',
    ['child'],
    (is) => {
      for (const { name, health } of node.status().children) {
        if (health) is(Date.parse(health.since) / 1000, { child: name })
      }
    },
  )
  // Only while it is unhealthy, and short: each other text is another series.
  gauge(
    'child_illness_info',
    'What the check of an unhealthy child has printed.',
    ['child', 'output'],
    (is) => {
      for (const { name, health } of node.status().children) {
        if (health?.output)
          is(1, { child: name, output: health.output.replace(/[^ -~]+/g, ' ').slice(0, 80) })
      }
    },
  )
  total('child_restarts', 'Restarts of a child by this agent.', ['child'], (is) => {
    for (const { name, restarts } of node.status().children) is(restarts, { child: name })
  })
  total('events', 'Events that this node raised or refused.', ['outcome'], (is) => {
    const { raised, refused } = events.counts()
    is(raised, { outcome: 'raised' })
    is(refused, { outcome: 'refused' })
  })
  total('queries', 'Queries that this node asked.', [], (is) => is(events.counts().queries))
}

const handlerNumbers = ({ handlers }: NodeApi, { gauge, total }: Kinds): void => {
  total('handler_runs', 'Finished runs of a handler.', ['handler'], (is) => {
    for (const { name, runs } of handlers()) is(runs, { handler: name })
  })
  total('handler_failures', 'Failed runs of a handler, including timeouts.', ['handler'], (is) => {
    for (const { name, failures } of handlers()) is(failures, { handler: name })
  })
  total('handler_dropped', 'Events that were not handled.', ['handler', 'reason'], (is) => {
    for (const { name, dropped, refused } of handlers()) {
      is(dropped, { handler: name, reason: 'queue' })
      is(refused, { handler: name, reason: 'breaker' })
    }
  })
  gauge('handler_seconds', 'Duration of the last 256 runs.', ['handler', 'quantile'], (is) => {
    for (const { name, p50_ms, p95_ms } of handlers()) {
      if (p50_ms !== undefined) is(p50_ms / 1000, { handler: name, quantile: '0.5' })
      if (p95_ms !== undefined) is(p95_ms / 1000, { handler: name, quantile: '0.95' })
    }
  })
}

const trustNumbers = ({ trust }: NodeApi, total: Define): void => {
  total('gossip_refused', 'Packets and joins that Serf refused.', ['reason'], (is) => {
    for (const [reason, count] of Object.entries(trust.refused())) is(count, { reason })
  })
}

const peerNumbers = ({ peers }: NodeApi, { gauge, total }: Kinds): void => {
  gauge('peer_channels', 'Other members by the state of their peer channel.', ['state'], (is) => {
    const states = peers.channels().map(({ channel }) => channel)
    for (const state of CHANNELS) is(states.filter((one) => one === state).length, { state })
  })
  total(
    'peer_refused',
    'Connections refused because the other side did not have the key of this cluster.',
    [],
    (is) => is(peers.refused()),
  )
}

const splitNumbers = ({ node }: NodeApi, gauge: Define): void => {
  gauge('missing_members', 'Missing members.', ['state'], (is) => {
    const missing = node.status().partition?.missing ?? []
    for (const state of MISSING) is(missing.filter((one) => one.state === state).length, { state })
  })
  gauge('isolated', '1 while this node itself is cut off from the cluster.', [], (is) =>
    is(node.status().partition?.isolated ? 1 : 0),
  )
}

const processNumbers = ({ gauge, total }: Kinds): void => {
  gauge('resident_memory_bytes', 'Memory of the agent.', [], (is) => is(process.memoryUsage.rss()))
  total('cpu_seconds', 'CPU time of the agent.', [], (is) => {
    const { user, system } = process.cpuUsage()
    is((user + system) / 1_000_000)
  })
}
