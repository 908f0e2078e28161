import { join } from 'node:path'
import { pause } from '../../src/lib/time.ts'
import { spec } from '../../test/runtime/replicas/fixtures.ts'
import { isUp } from '../../test/scheduler/simulated-host.ts'
import { createSimulation, TICK_MS } from '../../test/scheduler/simulation.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Context, Scenario } from '../kit/context.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { Figure } from '../kit/figure.ts'
import {
  containersOn,
  inClient,
  pinned,
  type Runner,
  service,
  waitFor,
  withSerfnode,
  withSwarm,
} from '../lab/shared-app.ts'
import { withLab } from '../lab/with-lab.ts'
import type { TrafficResult } from '../traffic/main.ts'

const OF_NODE = 'docker top serfnode-host -o pid | tail -n +2'
const OF_ENGINE = 'pgrep -x dockerd'

/** Megabytes and percent of a core of the processes that a script lists on a host. */
const costOf = async (host: LabHost, pids: string, seconds: number) => {
  const files = (await host.exec(['sh', '-c', pids])).split(/\s+/).map((pid) => `/proc/${pid}/stat`)
  const sum = async (fields: string) =>
    Number(await host.exec(['awk', `{ sum += ${fields} } END { print sum }`, ...files]))
  const ticks = () => sum('$14 + $15 + $16 + $17')
  const before = await ticks()
  await pause(seconds * 1000)
  return { cpu: ((await ticks()) - before) / seconds, rss: ((await sum('$24')) * 4096) / 1e6 }
}

const idle = async (
  { amount, signal }: Context,
  ours: Runner,
  swarm: Runner,
): Promise<Figure[]> => {
  await pause(amount(40_000, 1_000), signal)
  const on = ({ lab }: Runner, pids: string) =>
    Promise.all(lab.hosts.map((host) => costOf(host, pids, amount(60, 3))))
  const [node, engine, ofSwarm] = await Promise.all([
    on(ours, OF_NODE),
    on(ours, OF_ENGINE),
    on(swarm, OF_ENGINE),
  ])
  const kinds = [
    ['rss', 'memory', 'MB', 120],
    ['cpu', 'CPU', '%', 1.2],
  ] as const
  return kinds.flatMap(([key, what, unit, atMost]): Figure[] => {
    const of = (all: typeof node) => all.map((one) => one[key])
    const measured =
      'each of three idle hosts with eight replicas in all; RSS, and percent of one core over a minute'
    return [
      {
        name: `${what} of the node of one of three hosts`,
        measured,
        unit,
        samples: of(node),
        target: { of: 'median', atMost },
      },
      {
        name: `${what} of dockerd beside that node`,
        measured,
        unit,
        samples: of(engine),
        plain: { what: 'dockerd with Swarm', samples: of(ofSwarm) },
      },
    ]
  })
}

const traffic = async (
  context: Context,
  ours: Runner,
  swarm: Runner,
  program: string,
): Promise<Figure[]> => {
  const there = ours.lab.host('h2')
  await there.docker(
    'run',
    '-d',
    '-p',
    '9000:80',
    '-v',
    `${program}:/traffic:ro`,
    '--label',
    'io.serfnode.helper=bench',
    '--entrypoint',
    'node',
    IMAGE,
    '/traffic',
    'serve',
    '80',
  )
  const load = async ({ lab }: Runner, host: string, port: string): Promise<number> => {
    const client = await inClient(lab.host('h1'))
    const found: TrafficResult = JSON.parse(
      await client('node', '/traffic', 'load', host, port, '4', '200', '10'),
    )
    return (found.downMbPerS + found.upMbPerS) / 2
  }
  const runs: Record<'name' | 'port' | 'overlay', number>[] = []
  for (let count = 0; count < context.runs(10); count++) {
    runs.push({
      name: await load(ours, 'server', '80'),
      overlay: await load(swarm, 'server', '80'),
      port: await load(ours, there.address, '9000'),
    })
  }
  const measured = 'four TCP streams between two containers, the mean of both directions'
  const samples = runs.map(({ name }) => name)
  return [
    {
      name: 'a large transfer to a replica on another host',
      measured,
      unit: 'MB/s',
      samples,
      plain: { what: 'Swarm, not encrypted', samples: runs.map(({ overlay }) => overlay) },
    },
    {
      name: 'lost speed to a replica on another host',
      measured: `${measured}; beside a published port, run by run`,
      unit: '%',
      samples: runs.map(({ name, port }) => 100 * (1 - name / port)),
      target: { of: 'median', atMost: 40 },
    },
  ]
}

export const hostCost: Scenario = {
  name: 'host-cost',
  title: 'what sharing the work costs',
  run: (context) =>
    withLab(context, 3, (one) =>
      withLab(context, 3, async (two) => {
        const program = await bundleProgram(
          'traffic/main.ts',
          join(context.cluster.folder, 'traffic'),
        )
        const volumes = [`${program}:/traffic:ro`]
        const [ours, swarm] = [await withSerfnode(one), await withSwarm(two, context.signal)]
        for (const { lab, up } of [ours, swarm]) {
          const server = pinned('h2', ['node', '/traffic', 'serve', '80'])
          await up({
            web: service({ replicas: 6 }),
            client: { ...pinned('h1'), volumes },
            server: { ...server, volumes },
          })
          await waitFor(
            'all run',
            async () => (await containersOn(lab.hosts)).length === 8,
            context.signal,
          )
        }
        return [
          ...(await idle(context, ours, swarm)),
          ...(await traffic(context, ours, swarm, program)),
        ]
      }),
    ),
}

export const hundredHosts: Scenario = {
  name: 'hundred-hosts',
  title: '100 simulated hosts with 1,000 replicas',
  run: async ({ runs }) => {
    const sim = createSimulation(100)
    const untilWhole = (): number => {
      const began = sim.time.now
      const ready = () =>
        sim.hosts.flatMap(({ containers }) =>
          [...containers].flatMap(([key, one]) => (isUp(one, sim.time.now) ? key : [])),
        )
      while (ready().length !== 1_000 || new Set(ready()).size !== 1_000) {
        if (sim.time.now - began > 120_000) throw new Error('the hosts do not settle')
        sim.run(TICK_MS)
      }
      const seconds = (sim.time.now - began) / 1000
      sim.run(2_000)
      return seconds
    }
    sim.up(
      'h1',
      Object.fromEntries(Array.from({ length: 200 }, (_, at) => [`s${at}`, spec({ replicas: 5 })])),
    )
    untilWhole()
    const found = sim.hosts.slice(0, runs(5)).map((dead) => {
      for (const host of sim.hosts) host.busyMs = 0
      dead.kill()
      return {
        seconds: untilWhole(),
        busy: Math.max(...sim.hosts.map(({ busyMs }) => busyMs)) / 1000,
      }
    })
    return [
      {
        name: '100 simulated hosts: a death is settled',
        measured:
          "the product's table and rule with 1,000 replicas; finding the death (5 to 7 s), messages and containers are simulated",
        unit: 's',
        samples: found.map(({ seconds }) => seconds),
        target: { of: 'max', atMost: 15 },
      },
      {
        name: '100 simulated hosts: processor time of the busiest',
        measured:
          'for merging and deciding during that death, with the optimizing compilers that the agent does without',
        unit: 's',
        samples: found.map(({ busy }) => busy),
        target: { of: 'max', atMost: 1 },
      },
    ]
  },
}
