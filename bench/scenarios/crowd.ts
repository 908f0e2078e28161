import { openCrowd } from '../kit/crowd.ts'
import type { Scenario } from '../kit/scenario.ts'
import type { Figure } from '../report/figure.ts'

const COUNT = 50
const WITHIN_MS = 60_000

type CrowdSamples = { up: number[]; all: number[]; missed: string[] }

/** Fifty members start at once. Measures how long they take to converge. */
export const crowd: Scenario = {
  name: 'crowd',
  title: `${COUNT} nodes start at once`,
  run: async (context) => {
    const members = await openCrowd(context, COUNT)
    const samples: Record<'node' | 'serf', CrowdSamples> = {
      node: { up: [], all: [], missed: [] },
      serf: { up: [], all: [], missed: [] },
    }
    for (let run = 1; run <= context.runs(30); run += 1) {
      for (const kind of ['serf', 'node'] as const) {
        context.note(`run ${run}, ${kind}s`)
        const { upS, convergedS, missing } = await members.measure(kind, WITHIN_MS)
        samples[kind].up.push(upS)
        samples[kind].all.push(convergedS ?? WITHIN_MS / 1000)
        if (convergedS === undefined) samples[kind].missed.push(`run ${run}: ${missing.join(', ')}`)
      }
    }
    const describeTimeouts = ({ missed, all }: CrowdSamples): string =>
      missed.length === 0
        ? 'in all runs'
        : `not within ${WITHIN_MS / 1000} s in ${missed.length} of ${all.length} runs, which count as that (${missed.join('; ')})`
    const figures: Figure[] = [
      {
        name: `${COUNT} nodes at once: every node lists all others`,
        measured: `${COUNT} nodes run as processes of the machine, each in its own network namespace, with one token. When all agents run, their Serf agents are started at once. From the moment at which the last one answers its RPC until the hosts file of each node has every name, and \`serf members\` lists all in each: ${describeTimeouts(samples.node)}; compared: ${COUNT} bare Serf agents, the first one and then all others at once with \`-retry-join\` to it, until each lists all as alive: ${describeTimeouts(samples.serf)}`,
        unit: 's',
        samples: samples.node.all,
        plain: { what: 'bare Serf', samples: samples.serf.all },
        target: { of: 'max', atMost: 10 },
      },
      {
        name: `${COUNT} nodes at once: every Serf agent is up`,
        measured: `in the same runs, from the start of the first Serf agent until the last one answers its RPC`,
        unit: 's',
        samples: samples.node.up,
        plain: { what: 'bare Serf', samples: samples.serf.up },
      },
    ]
    return figures
  },
}
