import { pause } from '../../src/lib/time.ts'
import { connectToNode } from '../kit/connect-to-node.ts'
import { type DnsClock, startDnsClock } from '../kit/dns-clock.ts'
import { type FakeNode, startFakeNode } from '../kit/fake-serf.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { watchOutputFiles } from '../kit/output-files.ts'
import { createCpuMeter, listProcesses, type NodeProcess, readMemory } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import type { Figure } from '../report/figure.ts'

const LARGEST = 1_000
/** The first size is the baseline for the others. */
const SIZES = [3, 200, LARGEST]
const SETTLE_MS = 10_000
const SAMPLE_MS = 2_000

type MeasuredNode = {
  size: number
  node: FakeNode
  agent: NodeProcess[]
  /** Memory is in MB, CPU in percent of a core, and latencies in ms. */
  memory: { idle: number[]; changing: number[] }
  cpu: { idle: number; changing: number }
  written: number[]
  everywhere: number[]
  isInFiles: (address: string) => boolean
  stream: HttpStream
  dns: DnsClock
}

/** When the node's HTTP stream delivered each address. */
type HttpStream = { receivedAt: Map<string, number>; close: () => void }

const followHttp = async (container: string): Promise<HttpStream> => {
  const api = await connectToNode(container)
  const receivedAt = new Map<string, number>()
  const follow = async (): Promise<void> => {
    for await (const message of api.stream({ topics: ['catalog'] })) {
      if (message.type !== 'catalog') continue
      for (const { member } of message.changes) receivedAt.set(member.addr, Date.now())
    }
  }
  void follow().catch(() => {
    // If the stream fails, the wait for the address times out and reports it.
  })
  return { receivedAt, close: api.close }
}

const startMeasuredNode = async (context: ScenarioContext, size: number): Promise<MeasuredNode> => {
  const node = await startFakeNode(context, `of${size}`)
  await node.send({ do: 'members', count: size })
  const last = `role${size - 1}`
  await until(`${size} members are in the hosts file`, () => lookupAddress(node.hostsFile, last), {
    signal: context.signal,
    everyMs: 50,
  })
  const agent = (await listProcesses(node.container)).filter(
    ({ component }) => component === 'agent',
  )
  const memory = { idle: [], changing: [] }
  const isInFiles = await watchOutputFiles(node.container, node.hostsFile)
  const stream = await followHttp(node.container)
  const dns = await startDnsClock(context, node.container)
  const cpu = { idle: 0, changing: 0 }
  return { size, node, agent, memory, cpu, written: [], everywhere: [], isInFiles, stream, dns }
}

/** Moves one member, and times its new address into the hosts file and then into all outputs. */
const moveMember = async (measured: MeasuredNode, { signal }: ScenarioContext): Promise<void> => {
  const { node, size, written, everywhere, isInFiles, stream, dns } = measured
  const index = Math.floor(Math.random() * size)
  const { at, address } = await node.send({ do: 'move', index })
  if (address === undefined) throw new Error(`member ${index} did not move`)
  dns.watch(`role${index}.serf`, address)
  const isInHostsFile = () => lookupAddress(node.hostsFile, `role${index}`) === address || undefined
  await until(`${address} is in the hosts file`, isInHostsFile, { signal, withinMs: 10_000 })
  written.push(Date.now() - at)
  await until(`${address} is in the files`, () => isInFiles(address) || undefined, { signal })
  const inFiles = Date.now()
  const isEverywhere = () => {
    const [streamed, answered] = [stream.receivedAt.get(address), dns.at(address)]
    return streamed !== undefined && answered !== undefined && Math.max(inFiles, streamed, answered)
  }
  const last = await until(`${address} is in all outputs`, () => isEverywhere() || undefined, {
    signal,
    withinMs: 10_000,
  })
  everywhere.push(last - at)
}

const watchIdle = async (
  nodes: readonly MeasuredNode[],
  context: ScenarioContext,
): Promise<number> => {
  const meters = nodes.map(({ agent }) => createCpuMeter(agent))
  const seconds = context.amount(30, 4)
  for (let elapsedMs = 0; elapsedMs < seconds * 1000; elapsedMs += SAMPLE_MS) {
    await pause(SAMPLE_MS, context.signal)
    for (const { agent, memory } of nodes) memory.idle.push(readMemory(agent).rss)
  }
  for (const [index, measured] of nodes.entries()) measured.cpu.idle = meters[index]!()
  return seconds
}

/** Changes each node once a second, staggered so that no two work at the same moment. */
const watchChanges = async (
  nodes: readonly MeasuredNode[],
  context: ScenarioContext,
): Promise<void> => {
  const meters = nodes.map(({ agent }) => createCpuMeter(agent))
  for (let run = 0; run < context.runs(40); run += 1) {
    context.note(`change ${run + 1}`)
    for (const measured of nodes) {
      const next = performance.now() + 1000 / nodes.length
      await moveMember(measured, context)
      measured.memory.changing.push(readMemory(measured.agent).rss)
      await pause(Math.max(0, next - performance.now()), context.signal)
      context.signal.throwIfAborted()
    }
  }
  for (const [index, measured] of nodes.entries()) measured.cpu.changing = meters[index]!()
}

/** Measures an agent in a large cluster, which a fake Serf simulates. */
export const largeCluster: Scenario = {
  name: 'many',
  title: '200 and 1,000 members',
  run: async (context) => {
    const nodes: MeasuredNode[] = []
    for (const size of SIZES) nodes.push(await startMeasuredNode(context, size))
    context.note('settling')
    await pause(context.amount(SETTLE_MS, 1_000), context.signal)
    const seconds = await watchIdle(nodes, context)
    await watchChanges(nodes, context)
    for (const { node, stream, dns } of nodes) {
      stream.close()
      dns.close()
      node[Symbol.dispose]()
    }
    const [small, ...large] = nodes as [MeasuredNode, ...MeasuredNode[]]
    const what = `${small.size} members`
    return large.flatMap((measured): Figure[] => {
      const name = (label: string) => `${measured.size} members: ${label}`
      return [
        {
          name: name('memory of the agent (RSS)'),
          measured: `VmRSS of the agent, every 2 s for ${seconds} s while nothing changes. Each member has a role of its own`,
          unit: 'MB',
          samples: measured.memory.idle,
          plain: { what, samples: small.memory.idle },
        },
        {
          name: name('CPU of the agent'),
          measured: `user and system time of the agent during that time, in percent of one core`,
          unit: '%',
          samples: [measured.cpu.idle],
          plain: { what, samples: [small.cpu.idle] },
        },
        {
          name: name('memory of the agent (RSS), one change a second'),
          measured: 'VmRSS of the agent after each change, with one change a second',
          unit: 'MB',
          samples: measured.memory.changing,
          plain: { what, samples: small.memory.changing },
          ...(measured.size === LARGEST && { target: { of: 'max', atMost: 120 } as const }),
        },
        {
          name: name('CPU of the agent, one change a second'),
          measured:
            'user and system time of the agent while one member a second moves to another address',
          unit: '%',
          samples: [measured.cpu.changing],
          plain: { what, samples: [small.cpu.changing] },
          ...(measured.size === LARGEST && { target: { of: 'median', atMost: 5 } as const }),
        },
        {
          name: name('until a change is in the hosts file'),
          measured:
            "from a change in the member list of the fake Serf, which logs it at once, until the node's hosts file has the new address",
          unit: 'ms',
          samples: measured.written,
          plain: { what, samples: small.written },
        },
        {
          name: name('until a change is in hosts file, JSON, DNS and HTTP'),
          measured:
            'from such a change until the hosts file and serfnodes_by_id.json have the new address, the DNS of the node answers with it, and the HTTP stream has sent it',
          unit: 'ms',
          samples: measured.everywhere,
          plain: { what, samples: small.everywhere },
          ...(measured.size === LARGEST && { target: { of: 'p95', atMost: 50 } as const }),
        },
      ]
    })
  },
}
