import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { KeysView, LogLineView, NodeApi, NodeView } from '../../../src/api/server/node-api.ts'
import { type ListenerConfig, serveHttp } from '../../../src/api/server/serve-http.ts'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import type { Member } from '../../../src/cluster/catalog/member.ts'
import { createReplicaCatalog } from '../../../src/cluster/catalog/replicas/replica-catalog.ts'
import type { PeerRequest, PeerResponse } from '../../../src/cluster/rpc/peer-client.ts'
import { createKv } from '../../../src/cluster/store/kv.ts'
import { createTable } from '../../../src/cluster/store/table.ts'
import { checkFilter } from '../../../src/events/bus/queries/recipients.ts'
import type {
  EventRecord,
  MemberQueryRecord,
  MemberQueryRequest,
} from '../../../src/events/bus/types.ts'
import { createFeed } from '../../../src/lib/feed.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { shopListing } from '../../cluster/catalog/listings.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { eventually, PATIENCE_MS } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { createFakeProjects } from './fake-projects.ts'
import { createFakeTrust } from './fake-trust.ts'

const channel = (name: string, state: 'ok' | 'none') => ({ id: `${name}.1`, name, channel: state })

export const child = (name: string, change: Partial<TaskStatus> = {}): TaskStatus => ({
  name,
  container: `${name}_app_node`,
  image: 'app:1',
  state: 'running',
  since: '2026-01-01T00:00:00.000Z',
  restarts: 0,
  warnings: [],
  ...change,
})

const NODE: NodeView = {
  id: 'web-1.0000a1',
  name: 'web-1',
  role: 'web',
  address: '172.17.0.2',
  cluster: 'test',
  version: '1.0.0',
  reach: 'hosts',
  relay: 'web1_relay',
  phase: 'up',
  ports: { '80/tcp': ['80'] },
  serf_ip: '172.17.0.2',
  serf_port: '7946',
  service_ip: '172.17.0.2',
  service_port: '0',
  timestamp: '1700000000.000',
  warnings: [],
  children: [child('web'), child('db', { last_reason: 'exit 1', restarts: 2 })],
}

type ReceivedQuery = MemberQueryRequest & { signal: AbortSignal }

const OWN_DETAILS = { labels: { tier: 'front' }, ports: [] }
const NO_DETAILS = new Map()

/** An in-memory NodeApi that records what was done to it. Tests override its behaviour through `stubs`. */
export const createFakeNode = (instanceId = 'life1') => {
  const catalog = createCatalog({ self: NODE.id })
  catalog.apply([listedMember(1), listedMember(2, { tags: { role: 'my role' } })])
  const eventFeed = createFeed<'news'>({ limit: 1, overflowItem: 'news' })
  const statusFeed = createFeed<'news'>({ limit: 1, overflowItem: 'news' })
  let status = NODE
  let records: EventRecord[] = []
  const actions: string[] = []
  const receivedQueries: ReceivedQuery[] = []
  const emitted: { name: string; payload: string }[] = []
  const stubs = {
    raise: (): Error | undefined => undefined,
    control: (): Error | undefined => undefined,
    keys: (): KeysView => ({ epoch: 1, epochs: [0, 1], members: 3, kept_for: ['db-1'] }),
    answers: async function* (_request: ReceivedQuery): AsyncGenerator<MemberQueryRecord> {
      yield { type: 'end', answered: 0, none: 2, silent: [] }
    },
    lines: async function* (_follow: boolean, _signal: AbortSignal): AsyncGenerator<LogLineView> {
      yield { time: '2026-01-01T00:00:00.1Z', stream: 'stdout', line: 'hello' }
    },
    peer: async (_member: Member, _request: PeerRequest): Promise<PeerResponse> => ({
      status: 200,
      headers: { 'content-type': 'application/json', 'x-secret': 'not for callers' },
      body: (async function* () {
        yield Buffer.from('{"from":"remote"}')
      })(),
    }),
  }
  const forwarded: string[] = []
  const bodies = new Map<string, Buffer>()
  const control = (verb: string) => async (name: string) => {
    const failure = stubs.control()
    if (failure) throw failure
    actions.push(`${verb} ${name}`)
  }
  const table = createTable({ by: 'web-1', incarnation: 'a', now: Date.now })
  table.put('banner', 'Sale')
  const replicas = createReplicaCatalog()
  replicas.apply(shopListing())
  const nodeAddresses = new Map<string, string>()
  const replicaAddresses = { 'shop/web/1': '127.76.0.1', 'shop/web/2': '127.76.0.2' }
  const api: NodeApi = {
    instanceId,
    catalog,
    replicas,
    isCatalogComplete: () => catalog.snapshot().version > 0,
    roleDetails: { own: () => OWN_DETAILS, snapshot: () => NO_DETAILS, changes: statusFeed.read },
    addresses: {
      nodes: () => nodeAddresses,
      replicas: () => replicaAddresses,
      changes: statusFeed.read,
    },
    openEngine: async (target, mayForward) => api.projects?.engine(target, mayForward),
    containerUsage: async () => [
      { name: '', container: 'web1', cpuMs: 500, memory: 3e7 },
      { name: 'db', container: 'db_app_web1', cpuMs: 1_500, memory: 1e6 },
      { name: 'shop/web/2', container: 'shop-web-2', cpuMs: 250, memory: 2e6 },
    ],
    node: { status: () => status, changes: (signal) => statusFeed.read(signal) },
    children: {
      logs: async (_name, { follow, signal }) => {
        const failure = stubs.control()
        if (failure) throw failure
        return stubs.lines(follow, signal)
      },
      restart: control('restart'),
      stop: control('stop'),
      start: control('start'),
    },
    events: {
      raise: async (name, payload) => {
        const failure = stubs.raise()
        if (failure) throw failure
        emitted.push({ name, payload: Buffer.from(payload).toString() })
      },
      ask: (request, signal) => {
        checkFilter(request.filter ?? {})
        receivedQueries.push({ ...request, signal })
        return stubs.answers({ ...request, signal })
      },
      history: {
        get last() {
          return records.at(-1)?.index ?? 0
        },
        since: (index, limit = 1_000) =>
          records.filter((record) => record.index > index).slice(0, limit),
        changes: (signal) => eventFeed.read(signal),
      },
      body: (digest) => bodies.get(digest),
      counts: () => ({ raised: emitted.length, refused: 0, queries: receivedQueries.length }),
    },
    logs: async ({ follow, signal }) => stubs.lines(follow, signal),
    trust: createFakeTrust(() => stubs.keys()),
    peers: {
      get: async (member, request) => {
        forwarded.push(`${member.id} ${request.path}`)
        return stubs.peer(member, request)
      },
      channels: () => [channel('b', 'ok'), channel('c', 'none')],
      refused: () => 0,
    },
    usage: async () => ({ db: [{ at: 60_000, cpu: 0.5, memory: 1e6, connections: 3 }] }),
    machineUsage: async () => ({ cores: 2, memory_total: 4e9, minutes: [] }),
    names: () => [{ name: 'db', ip: '127.77.0.5', forwarded: true, members: ['db-1.0000b1'] }],
    lead: async () => ({ role: 'web', epoch: 7 }),
    drain: {
      drain: async () => void actions.push('drain'),
      undrain: async () => void actions.push('undrain'),
    },
    projects: createFakeProjects(actions, statusFeed.read),
    kv: createKv({ ...table, save: async () => {} }),
    table: (name) => (name === 'kv' ? table : undefined),
    handlers: () => [
      {
        name: 'all.sh',
        kind: 'executable',
        file: '/handlers/all.sh',
        events: ['*'],
        state: 'idle',
        runs: 3,
        failures: 1,
        timeouts: 0,
        dropped: 0,
        refused: 0,
        queue: 0,
        running: 0,
        breaker: 'closed',
        p50_ms: 12,
        p95_ms: 20,
      },
    ],
  }
  return {
    api,
    catalog,
    replicas,
    actions,
    receivedQueries,
    emitted,
    forwarded,
    bodies,
    stubs,
    updateStatus: (change: Partial<NodeView>) => {
      status = { ...status, ...change }
      statusFeed.publish(['news'])
    },
    addEvent: (change: Partial<EventRecord> = {}) => {
      const index = (records.at(-1)?.index ?? 0) + 1
      const time = '2026-01-01T00:00:00.000Z'
      const record = { index, id: `${index}-00000000`, time, type: 'user' as const, handled: [] }
      records.push({ ...record, name: 'deploy', ltime: index, payload: 'x', ...change })
      eventFeed.publish(['news'])
    },
    /** Drops the oldest events from the history. */
    dropOldestEvents: (count: number) => {
      records = records.slice(count)
    },
  }
}

type FakeNode = ReturnType<typeof createFakeNode>

/** A busy machine may pause for longer than the real deadlines. Tests of deadlines pass their own. */
const limits = { headersMs: PATIENCE_MS, requestMs: PATIENCE_MS, stalledMs: PATIENCE_MS }

/** Serves a fake node on a temporary socket, or at `path`, and on any further listeners. */
export const startServer = async (
  node: FakeNode,
  extraListeners: readonly Omit<ListenerConfig, 'name'>[] = [],
  socketOverrides: Partial<ListenerConfig> = {},
  path?: string,
) => {
  const folder = mkdtempSync(join(tmpdir(), 'sntest-http-'))
  const socketPath = path ?? join(folder, 'control.sock')
  mkdirSync(dirname(socketPath), { recursive: true })
  const stop = new AbortController()
  const problems = new Map<string, string | undefined>()
  const reportedListeners: string[] = []
  const listeners: ListenerConfig[] = [
    { name: 'socket', address: { path: socketPath }, right: 'run', limits, ...socketOverrides },
    ...extraListeners.map((listener, index) => ({ name: `port ${index}`, limits, ...listener })),
  ]
  const log = recordingLogger()
  const running = serveHttp({
    api: node.api,
    listeners,
    onProblem: (name, problem) => {
      problems.set(name, problem)
      reportedListeners.push(name)
    },
    log,
    signal: stop.signal,
  })
  running.catch(() => {
    // Tests that expect a failure await `running` themselves.
  })
  // A TLS listener that never gets its secret never listens.
  const expected = await Promise.all(listeners.map(async ({ secure }) => !secure || (await secure)))
  await eventually(
    () => {
      if (problems.size < expected.filter(Boolean).length)
        throw new Error(`only ${[...problems.keys()]} listens`)
    },
    { every: 5 },
  )
  return {
    socketPath,
    problems,
    reportedListeners,
    log,
    running,
    async [Symbol.asyncDispose]() {
      stop.abort()
      await running.catch(() => {})
      for (const directory of [folder, dirname(socketPath)])
        rmSync(directory, { recursive: true, force: true })
    },
  }
}
