import { pause } from '../../src/lib/time.ts'
import { startNodes } from '../kit/nodes.ts'
import { createPlainSerfs } from '../kit/plain-serfs.ts'
import { createCpuMeter, listProcesses, type NodeComponent, readMemory } from '../kit/processes.ts'
import type { Scenario } from '../kit/scenario.ts'
import type { Figure } from '../report/figure.ts'

const COMPONENTS: readonly NodeComponent[] = ['s6', 'serf', 'dns', 'agent']
/** The time until a node counts as idle: caches are warm and V8 has collected garbage once. */
const SETTLE_S = 30
const EVERY_MS = 2_000

/** Measures the memory and CPU of three idle nodes, and of three bare Serf agents. */
export const idle: Scenario = {
  name: 'idle',
  title: 'three nodes with one child each, idle',
  run: async (context) => {
    const { amount, signal, note } = context
    const running = await startNodes(context, ['one', 'two', 'three'])
    const plain = await createPlainSerfs(context).startAll(['serf1', 'serf2', 'serf3'])
    note('settling')
    await pause(amount(SETTLE_S, 3) * 1000, signal)
    const nodes = await Promise.all(running.map(({ container }) => listProcesses(container)))
    const serfs = await Promise.all(plain.map(({ container }) => listProcesses(container)))
    const meters = { nodes: nodes.map(createCpuMeter), serfs: serfs.map(createCpuMeter) }
    const componentMeters = COMPONENTS.map((component) =>
      nodes.map((processes) =>
        createCpuMeter(processes.filter((process) => process.component === component)),
      ),
    )

    const memory = { rss: [] as number[], pss: [] as number[] }
    const withoutDns: number[] = []
    const plainMemory = { rss: [] as number[], pss: [] as number[] }
    const componentMemory: Record<string, number[]> = Object.fromEntries(
      COMPONENTS.map((component) => [component, []]),
    )
    const rounds = Math.ceil((amount(60, 4) * 1000) / EVERY_MS)
    for (let round = 0; round < rounds; round += 1) {
      note(`${(round * EVERY_MS) / 1000} s`)
      await pause(EVERY_MS, signal)
      signal.throwIfAborted()
      for (const processes of nodes) {
        const { rss, pss } = readMemory(processes)
        memory.rss.push(rss)
        memory.pss.push(pss)
        withoutDns.push(readMemory(processes.filter(({ component }) => component !== 'dns')).rss)
        for (const component of COMPONENTS) {
          componentMemory[component]?.push(
            readMemory(processes.filter((process) => process.component === component)).rss,
          )
        }
      }
      for (const processes of serfs) {
        const { rss, pss } = readMemory(processes)
        plainMemory.rss.push(rss)
        plainMemory.pss.push(pss)
      }
    }
    const cpu = { nodes: meters.nodes.map((read) => read()), serfs: meters.serfs.map((r) => r()) }
    const componentCpu = Object.fromEntries(
      componentMeters.map((nodeMeters, index) => [
        COMPONENTS[index],
        nodeMeters.map((read) => read()),
      ]),
    )
    const processesAfter = await Promise.all(
      running.map(({ container }) => listProcesses(container)),
    )
    if (JSON.stringify(processesAfter) !== JSON.stringify(nodes)) {
      throw new Error("a node's process exited during the measurement, so the node was not idle")
    }
    const seconds = (rounds * EVERY_MS) / 1000
    const figures: Figure[] = [
      {
        name: 'memory of an idle node (RSS)',
        measured: `the sum of VmRSS of PID 1, the supervisors, Serf, both dnsmasq and the agent, for each of three nodes every ${EVERY_MS / 1000} s for ${seconds} s; memory that processes share counts in each of them; compared: a bare Serf agent from the same image in a cluster of three`,
        unit: 'MB',
        samples: memory.rss,
        plain: { what: 'bare Serf', samples: plainMemory.rss },
        target: { of: 'median', atMost: 90 },
        steps: componentMemory,
      },
      {
        name: 'memory of an idle node without dnsmasq',
        measured: 'the sum for PID 1, the supervisors, Serf and the agent alone',
        unit: 'MB',
        samples: withoutDns,
      },
      {
        name: 'memory of an idle node (PSS)',
        measured: 'memory that processes share, also with other nodes, is divided among them',
        unit: 'MB',
        samples: memory.pss,
        plain: { what: 'bare Serf', samples: plainMemory.pss },
      },
      {
        name: 'CPU of an idle node',
        measured: `user and system time of the same processes over ${seconds} s, in percent of one core, one sample a node`,
        unit: '%',
        samples: cpu.nodes,
        plain: { what: 'bare Serf', samples: cpu.serfs },
        target: { of: 'median', atMost: 0.7 },
        steps: componentCpu,
      },
    ]
    return figures
  },
}
