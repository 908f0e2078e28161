import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pause } from '../../src/lib/time.ts'
import { API_TOOLS, buildApiTools } from '../../test/support/api.ts'
import { docker } from '../../test/support/docker.ts'
import { handlerFiles } from '../../test/support/handler-files.ts'
import { IMAGE } from '../../test/support/images.ts'
import { connectToNode } from '../kit/connect-to-node.ts'
import { readCpuUsage } from '../kit/cpu-usage.ts'
import { timingModule, watchStream } from '../kit/event-times.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { startNodes } from '../kit/nodes.ts'
import { createPlainSerfs } from '../kit/plain-serfs.ts'
import { listProcesses, readMemory } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

/** Stays below a node's sustained limit of ten events a second. */
const EVERY_MS = 120
/** Events per CPU round. Few, because starting a process per event is slow. */
const CPU_COUNT = 60

/** The number of alternating rounds of CPU measurement. */
const ROUNDS = 3

/** The resident equivalent of the scripts below: it only reads the payload. */
const READ_PAYLOAD_MODULE = "export default { 'user:tick': (event) => void event.text }\n"

type BaselineHandler = { what: string; handler?: string; script?: string; image: string }

const BASELINES: readonly BaselineHandler[] = [
  {
    what: 'a Node script',
    handler: '/usr/local/bin/node /handler',
    script: 'process.stdin.resume()\n',
    image: IMAGE,
  },
  {
    what: 'a Python script',
    handler: '/usr/bin/python3 /handler',
    script: 'import sys\nsys.stdin.read()\n',
    image: API_TOOLS,
  },
  { what: 'true', handler: '/bin/true', image: IMAGE },
  { what: 'no handler', image: IMAGE },
]

type EmitEvent = (payload: string) => Promise<void>

const emitEvents = async (
  emit: EmitEvent,
  count: number,
  { signal }: ScenarioContext,
): Promise<void> => {
  for (let index = 0; index < count; index += 1) {
    signal.throwIfAborted()
    await emit(String(index))
    await pause(EVERY_MS, signal)
  }
}

/** The CPU milliseconds that a container uses per event, above its idle usage. */
const cpuPerEvent = async (
  context: ScenarioContext,
  container: string,
  count: number,
  emit: EmitEvent,
): Promise<number> => {
  const usage = () => readCpuUsage('/var/run/docker.sock', container)
  const first = await usage()
  await pause(count * EVERY_MS, context.signal)
  const idle = (await usage()) - first
  const before = await usage()
  const startedAt = performance.now()
  await emitEvents(emit, count, context)
  const elapsed = performance.now() - startedAt
  const busy = (await usage()) - before
  return (1000 * (busy - (idle * elapsed) / (count * EVERY_MS))) / count
}

/** Starts a bare Serf agent with this handler, and returns a function that measures its cost. */
const startPlain = async (
  context: ScenarioContext,
  { what, handler, script, image }: BaselineHandler,
): Promise<(count: number) => Promise<number>> => {
  // The Python image does not contain Serf.
  const mounts =
    image === IMAGE ? [] : ['-v', `${join(context.cluster.folder, 'serf')}:/usr/bin/serf:ro`]
  const name = `plain-${what.replace(/\W/g, '').toLowerCase()}`
  if (script !== undefined) {
    const path = join(context.cluster.folder, name)
    writeFileSync(path, script)
    mounts.push('-v', `${path}:/handler:ro`)
  }
  const args = handler === undefined ? [] : ['-event-handler', `user:tick=${handler}`]
  const [agent] = await createPlainSerfs(context, { args, mounts, image }).startAll([name])
  const emit: EmitEvent = (payload) => agent!.serf.event('tick', Buffer.from(payload))
  return (count) => cpuPerEvent(context, agent!.container, count, emit)
}

type EventCosts = { node: number[]; plain: number[][] }

/** Alternates between the node and each baseline, so that load on the machine affects all alike. */
const measureCosts = async (
  context: ScenarioContext,
  measureNode: (count: number) => Promise<number>,
  count: number,
): Promise<EventCosts> => {
  const rounds = Math.min(ROUNDS, context.runs(ROUNDS))
  const baselineMeters = []
  for (const handler of BASELINES) baselineMeters.push(await startPlain(context, handler))
  const costs: EventCosts = { node: [], plain: BASELINES.map(() => []) }
  for (let round = 0; round < rounds; round += 1) {
    context.note(`CPU, round ${round + 1} of ${rounds}`)
    costs.node.push(await measureNode(count))
    for (const [index, measure] of baselineMeters.entries())
      costs.plain[index]!.push(await measure(count))
  }
  return costs
}

const costFigures = ({ node, plain }: EventCosts): Figure[] => {
  const script = plain[0]!
  const serf = plain.at(-1)!
  return [
    ...BASELINES.map(
      ({ what }, index): Figure => ({
        name: `CPU of an event, against Serf with ${what}`,
        measured: `CPU time of the container for each event, above its idle usage, as its cgroup counts it; compared: a bare Serf agent with this -event-handler`,
        unit: 'ms',
        samples: node,
        plain: { what: 'bare Serf', samples: plain[index]! },
      }),
    ),
    {
      name: 'CPU of an event, in percent of Serf with a Node script',
      measured:
        'CPU of an event in a module, in percent of that of a bare Serf agent with a Node script, round by round; both include the cost of Serf itself',
      unit: '%',
      samples: node.map((cost, index) => (100 * cost) / script[index]!),
      target: { of: 'median', atMost: 5 },
    },
    {
      name: 'the same without the cost of Serf itself',
      measured:
        'the same percentage, after what a bare Serf agent takes with no handler is subtracted from both',
      unit: '%',
      samples: node.map(
        (cost, index) => (100 * (cost - serf[index]!)) / (script[index]! - serf[index]!),
      ),
    },
  ]
}

/** Measures the latency and cost of delivering an event to a handler. */
export const events: Scenario = {
  name: 'events',
  title: 'a handler receives an event',
  run: async (context) => {
    const { cluster, signal, note } = context
    const count = context.runs(250)
    await buildApiTools()
    const modules = { 'tick.mjs': READ_PAYLOAD_MODULE, 'timed.mjs': timingModule('timed') }
    const args = handlerFiles(cluster.folder, modules)
    const node = await cluster.start('receiver', { role: 'receiver', args })
    await docker('exec', node, '/me')
    await docker('cp', `${node}:/usr/bin/serf`, join(cluster.folder, 'serf'))
    // Another node emits the events, so the measured node only receives.
    const [sender] = await startNodes(context, ['sender'])
    await until('they know each other', () => lookupAddress(sender!.hostsFile, 'receiver'), {
      signal,
    })
    const api = await connectToNode(sender!.container)
    try {
      note('a resident module')
      const stream = await watchStream(context, node, 'timed')
      await emitEvents((payload) => api.raise('timed', payload), count, context)
      const elapsed = await stream.latencies()
      stream.end()
      const modules = (await listProcesses(node)).filter(({ component }) => component === 'module')
      const memory = readMemory(modules.slice(0, 1))
      const emit: EmitEvent = (payload) => api.raise('tick', payload)
      const measureNode = (events: number) => cpuPerEvent(context, node, events, emit)
      const costs = await measureCosts(context, measureNode, Math.min(count, CPU_COUNT))
      return [
        {
          name: 'an event reaches a handler module',
          measured:
            "from the moment at which another client of Serf's event stream in the same container has the event until the first line of the handler module runs",
          unit: 'ms',
          samples: elapsed,
          target: { of: 'median', atMost: 1 },
        },
        {
          name: 'an event reaches a handler module: p99',
          measured: 'the same samples, with a target for the p99',
          unit: 'ms',
          samples: elapsed,
          target: { of: 'p99', atMost: 5 },
        },
        ...costFigures(costs),
        {
          name: 'memory of a handler module (RSS)',
          measured: 'VmRSS of the process of a module after these events',
          unit: 'MB',
          samples: [memory.rss],
        },
        {
          name: 'memory of a handler module (PSS)',
          measured: 'memory that the module shares with the agent is divided between them',
          unit: 'MB',
          samples: [memory.pss],
        },
      ]
    } finally {
      api.close()
    }
  },
}
