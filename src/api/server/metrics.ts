import type { Counter as CounterType } from 'prom-client'
import Counter from 'prom-client/lib/counter.js'
import Gauge from 'prom-client/lib/gauge.js'
import Histogram from 'prom-client/lib/histogram.js'
import Registry from 'prom-client/lib/registry.js'
import type { NodeApi } from './node-api.ts'
import {
  defineContainerMetrics,
  defineServiceMetrics,
  type MetricDefiners,
  type ReportSample,
} from './workload-metrics.ts'

const MEMBER_STATUSES = ['alive', 'leaving', 'left', 'failed'] as const
const CHANNEL_STATES = ['ok', 'unreachable', 'none', 'unknown'] as const
const MISSING_STATES = ['cut or dead', 'no gossip', 'not reached'] as const
const DURATION_BUCKETS = [0.001, 0.005, 0.02, 0.1, 0.5, 2]

/** The node's Prometheus metrics. Most values are read at scrape time. */
export const createMetrics = (api: NodeApi) => {
  const registers = [new Registry()]
  const gauge = (
    name: string,
    help: string,
    labelNames: string[],
    collectSamples: (report: ReportSample) => void,
  ) =>
    new Gauge({
      name: `serfnode_${name}`,
      help,
      labelNames,
      registers,
      collect() {
        this.reset()
        collectSamples((value, labels) => this.set(labels ?? {}, value))
      },
    })
  const total = (
    name: string,
    help: string,
    labelNames: string[],
    collectSamples: (report: ReportSample) => void,
  ) =>
    new Counter({
      name: `serfnode_${name}_total`,
      help,
      labelNames,
      registers,
      collect(this: CounterType) {
        this.reset()
        collectSamples((value, labels) => this.inc(labels ?? {}, value))
      },
    })
  const define = { gauge, total }
  let containers: Awaited<ReturnType<NodeApi['containerUsage']>> = []
  defineClusterMetrics(api, define)
  defineNodeMetrics(api, define)
  defineHostMetrics(api, define)
  defineServiceMetrics(api, define)
  defineContainerMetrics(() => containers, define)
  defineHandlerMetrics(api, define)
  definePeerMetrics(api, define)
  definePartitionMetrics(api, define)
  defineGossipMetrics(api, define)
  defineProcessMetrics(define)

  const requests = new Counter({
    name: 'serfnode_http_requests_total',
    help: 'Completed HTTP requests.',
    labelNames: ['route', 'status'],
    registers,
  })
  const durations = new Histogram({
    name: 'serfnode_http_request_duration_seconds',
    help: 'Time from a request to the end of its response, excluding watches and streams.',
    buckets: DURATION_BUCKETS,
    registers,
  })
  return {
    render: async (): Promise<string> => {
      containers = await api.containerUsage()
      return registers[0]!.metrics()
    },
    contentType: registers[0]!.contentType,
    /** `route` must be a path from the route table, so that clients cannot create label values. */
    recordRequest: (route: string, status: number, seconds: number | undefined): void => {
      requests.inc({ route, status })
      if (seconds !== undefined) durations.observe(seconds)
    },
  }
}

export type ApiMetrics = ReturnType<typeof createMetrics>

const defineClusterMetrics = ({ catalog }: NodeApi, { gauge }: MetricDefiners): void => {
  gauge('members', 'Members that this node knows of.', ['status'], (report) => {
    const { counts } = catalog.snapshot()
    for (const status of MEMBER_STATUSES) report(counts[status], { status })
  })
  gauge('services', 'Services of live members.', [], (report) =>
    report(catalog.snapshot().counts.services),
  )
  gauge('stale', '1 while Serf does not answer.', [], (report) =>
    report(catalog.snapshot().stale ? 1 : 0),
  )
}

const defineNodeMetrics = ({ node, events }: NodeApi, { gauge, total }: MetricDefiners): void => {
  gauge('info', 'This node.', ['id', 'role', 'cluster', 'version'], (report) => {
    const { id, role, cluster, version } = node.status()
    report(1, { id, role, cluster, version })
  })
  gauge('children', 'Children of this node.', ['state'], (report) => {
    const states = new Map<string, number>()
    for (const { state } of node.status().children) states.set(state, (states.get(state) ?? 0) + 1)
    for (const [state, count] of states) report(count, { state })
  })
  gauge('child_healthy', 'Whether a child with a health check is healthy.', ['child'], (report) => {
    for (const { name, health } of node.status().children) {
      if (health) report(health.status === 'healthy' ? 1 : 0, { child: name })
    }
  })
  gauge(
    'child_health_since_seconds',
    'The Unix time at which its health last changed.',
    ['child'],
    (report) => {
      for (const { name, health } of node.status().children) {
        if (health) report(Date.parse(health.since) / 1000, { child: name })
      }
    },
  )
  // Only while the child is unhealthy, and truncated: every distinct output is a new series.
  gauge(
    'child_illness_info',
    'The health check output of an unhealthy child.',
    ['child', 'output'],
    (report) => {
      for (const { name, health } of node.status().children) {
        if (health?.output)
          report(1, { child: name, output: health.output.replace(/[^ -~]+/g, ' ').slice(0, 80) })
      }
    },
  )
  total('child_restarts', 'Restarts of a child by this agent.', ['child'], (report) => {
    for (const { name, restarts } of node.status().children) report(restarts, { child: name })
  })
  total('events', 'Events that this node emitted or refused.', ['outcome'], (report) => {
    const { raised, refused } = events.counts()
    report(raised, { outcome: 'raised' })
    report(refused, { outcome: 'refused' })
  })
  total('queries', 'Queries that this node sent.', [], (report) => report(events.counts().queries))
}

const defineHostMetrics = ({ projects }: NodeApi, { gauge }: MetricDefiners): void => {
  if (!projects) return
  const disks = () => projects.health()?.disks ?? []
  gauge('engine_up', '0 while the Docker engine of this host does not answer.', [], (report) =>
    report(projects.health()?.isEngineUp ? 1 : 0),
  )
  const problemLabels = ['id', 'kind', 'severity', 'cause']
  gauge(
    'problem',
    '1 for each problem of the cluster. `cause` is set for a symptom.',
    problemLabels,
    (report) => {
      for (const problem of projects.problems()) {
        for (const { id, kind, severity } of [problem, ...problem.symptoms])
          report(1, { id, kind, severity, cause: id === problem.id ? '' : problem.id })
      }
    },
  )
  gauge('disk_low', '1 while a disk is nearly full.', ['disk'], (report) => {
    for (const { name, isLow } of disks()) report(isLow ? 1 : 0, { disk: name })
  })
  gauge('disk_free_bytes', 'Free space on a disk.', ['disk'], (report) => {
    for (const { name, freeBytes } of disks()) report(freeBytes, { disk: name })
  })
  gauge(
    'disk_free_inodes',
    'Free inodes on a disk that has a fixed number.',
    ['disk'],
    (report) => {
      for (const { name, freeInodes } of disks()) {
        if (freeInodes !== undefined) report(freeInodes, { disk: name })
      }
    },
  )
}

const defineHandlerMetrics = ({ handlers }: NodeApi, { gauge, total }: MetricDefiners): void => {
  total('handler_runs', 'Finished runs of a handler.', ['handler'], (report) => {
    for (const { name, runs } of handlers()) report(runs, { handler: name })
  })
  total(
    'handler_failures',
    'Failed runs of a handler, including timeouts.',
    ['handler'],
    (report) => {
      for (const { name, failures } of handlers()) report(failures, { handler: name })
    },
  )
  total('handler_dropped', 'Events that were not handled.', ['handler', 'reason'], (report) => {
    for (const { name, dropped, refused } of handlers()) {
      report(dropped, { handler: name, reason: 'queue' })
      report(refused, { handler: name, reason: 'breaker' })
    }
  })
  gauge('handler_seconds', 'Duration of the last 256 runs.', ['handler', 'quantile'], (report) => {
    for (const { name, p50_ms, p95_ms } of handlers()) {
      if (p50_ms !== undefined) report(p50_ms / 1000, { handler: name, quantile: '0.5' })
      if (p95_ms !== undefined) report(p95_ms / 1000, { handler: name, quantile: '0.95' })
    }
  })
}

const defineGossipMetrics = ({ trust }: NodeApi, { total }: MetricDefiners): void => {
  total('gossip_refused', 'Packets and joins that Serf refused.', ['reason'], (report) => {
    for (const [reason, count] of Object.entries(trust.refused())) report(count, { reason })
  })
}

const definePeerMetrics = ({ peers }: NodeApi, { gauge, total }: MetricDefiners): void => {
  gauge(
    'peer_channels',
    'Other members by the state of their peer channel.',
    ['state'],
    (report) => {
      const states = peers.channels().map(({ channel }) => channel)
      for (const state of CHANNEL_STATES)
        report(states.filter((entry) => entry === state).length, { state })
    },
  )
  total(
    'peer_refused',
    'Connections refused because the other side did not have the key of this cluster.',
    [],
    (report) => report(peers.refused()),
  )
}

const definePartitionMetrics = ({ node }: NodeApi, { gauge }: MetricDefiners): void => {
  gauge('missing_members', 'Missing members.', ['state'], (report) => {
    const missing = node.status().partition?.missing ?? []
    for (const state of MISSING_STATES)
      report(missing.filter((entry) => entry.state === state).length, { state })
  })
  gauge('isolated', '1 while this node itself is cut off from the cluster.', [], (report) =>
    report(node.status().partition?.isolated ? 1 : 0),
  )
}

const defineProcessMetrics = ({ gauge, total }: MetricDefiners): void => {
  gauge('resident_memory_bytes', 'Memory of the agent.', [], (report) =>
    report(process.memoryUsage.rss()),
  )
  total('cpu_seconds', 'CPU time of the agent.', [], (report) => {
    const { user, system } = process.cpuUsage()
    report((user + system) / 1_000_000)
  })
}
