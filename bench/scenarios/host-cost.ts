import { join } from 'node:path'
import { pause } from '../../src/lib/time.ts'
import { spec } from '../../test/runtime/replicas/fixtures.ts'
import { isUp } from '../../test/scheduler/simulated-host.ts'
import { createSimulation, TICK_MS } from '../../test/scheduler/simulation.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import {
  clientExec,
  listAppContainers,
  type Orchestrator,
  pinned,
  service,
  setUpSerfnode,
  setUpSwarm,
  waitFor,
} from '../lab/orchestrators.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'
import type { TrafficResult } from '../traffic/main.ts'

const ENGINE_PIDS = 'pgrep -x dockerd'

/** The memory (MB) and CPU (percent of a core) of the processes that the `pids` command lists. */
const measureCost = async (host: LabHost, pids: string, seconds: number) => {
  const files = (await host.exec(['sh', '-c', pids])).split(/\s+/).map((pid) => `/proc/${pid}/stat`)
  const sum = async (fields: string) =>
    Number(await host.exec(['awk', `{ sum += ${fields} } END { print sum }`, ...files]))
  const ticks = () => sum('$14 + $15 + $16 + $17')
  const before = await ticks()
  await pause(seconds * 1000)
  return { cpu: ((await ticks()) - before) / seconds, rss: ((await sum('$24')) * 4096) / 1e6 }
}

const idle = async (
  { amount, signal }: ScenarioContext,
  serfnode: Orchestrator,
  swarm: Orchestrator,
): Promise<Figure[]> => {
  await pause(amount(40_000, 1_000), signal)
  const measureHosts = ({ lab }: Orchestrator, pids: string) =>
    Promise.all(lab.hosts.map((host) => measureCost(host, pids, amount(60, 3))))
  const [engine, swarmEngine] = await Promise.all([
    measureHosts(serfnode, ENGINE_PIDS),
    measureHosts(swarm, ENGINE_PIDS),
  ])
  const kinds = [
    ['rss', 'memory', 'MB'],
    ['cpu', 'CPU', '%'],
  ] as const
  return kinds.flatMap(([key, label, unit]): Figure[] => {
    const pick = (costs: typeof engine) => costs.map((cost) => cost[key])
    const measured =
      'each of three idle hosts with eight replicas in all; RSS, and percent of one core over a minute'
    return [
      {
        name: `${label} of dockerd on one of three hosts`,
        measured,
        unit,
        samples: pick(engine),
        plain: { what: 'dockerd with Swarm', samples: pick(swarmEngine) },
      },
    ]
  })
}

const traffic = async (
  context: ScenarioContext,
  serfnode: Orchestrator,
  swarm: Orchestrator,
): Promise<Figure[]> => {
  const load = async ({ lab }: Orchestrator, host: string, port: string): Promise<number> => {
    const client = await clientExec(lab.host('h1'))
    const result: TrafficResult = JSON.parse(
      await client('node', '/traffic', 'load', host, port, '4', '200', '10'),
    )
    return (result.downMbPerS + result.upMbPerS) / 2
  }
  const runs: Record<'name' | 'overlay', number>[] = []
  for (let count = 0; count < context.runs(10); count++) {
    runs.push({
      name: await load(serfnode, 'server', '80'),
      overlay: await load(swarm, 'server', '80'),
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
  ]
}

export const hostCost: Scenario = {
  name: 'host-cost',
  title: 'the cost of running services on several hosts',
  run: (context) =>
    withLab(context, 3, (serfnodeLab) =>
      withLab(context, 3, async (swarmLab) => {
        const program = await bundleProgram(
          'traffic/main.ts',
          join(context.cluster.folder, 'traffic'),
        )
        const volumes = [`${program}:/traffic:ro`]
        const [serfnode, swarm] = [
          await setUpSerfnode(serfnodeLab),
          await setUpSwarm(swarmLab, context.signal),
        ]
        for (const { lab, up } of [serfnode, swarm]) {
          const server = pinned('h2', ['node', '/traffic', 'serve', '80'])
          await up({
            web: service({ replicas: 6 }),
            client: { ...pinned('h1'), volumes },
            server: { ...server, volumes },
          })
          await waitFor(
            'all run',
            async () => (await listAppContainers(lab.hosts)).length === 8,
            context.signal,
          )
        }
        return [
          ...(await idle(context, serfnode, swarm)),
          ...(await traffic(context, serfnode, swarm)),
        ]
      }),
    ),
}

export const hundredHosts: Scenario = {
  name: 'hundred-hosts',
  title: '100 simulated hosts with 1,000 replicas',
  run: async ({ runs }) => {
    const sim = createSimulation(100)
    const untilSettled = (): number => {
      const startedAt = sim.time.now
      const ready = () =>
        sim.hosts.flatMap(({ containers }) =>
          [...containers].flatMap(([key, container]) => (isUp(container, sim.time.now) ? key : [])),
        )
      while (ready().length !== 1_000 || new Set(ready()).size !== 1_000) {
        if (sim.time.now - startedAt > 120_000) throw new Error('the hosts do not settle')
        sim.run(TICK_MS)
      }
      const seconds = (sim.time.now - startedAt) / 1000
      sim.run(2_000)
      return seconds
    }
    sim.up(
      'h1',
      Object.fromEntries(
        Array.from({ length: 200 }, (_, index) => [`s${index}`, spec({ replicas: 5 })]),
      ),
    )
    untilSettled()
    const failures = sim.hosts.slice(0, runs(5)).map((dead) => {
      for (const host of sim.hosts) host.busyMs = 0
      dead.kill()
      return {
        seconds: untilSettled(),
        busy: Math.max(...sim.hosts.map(({ busyMs }) => busyMs)) / 1000,
      }
    })
    return [
      {
        name: '100 simulated hosts: recovery from a host failure',
        measured:
          'the real cluster state and scheduler with 1,000 replicas; failure detection (5 to 7 s), messages and containers are simulated',
        unit: 's',
        samples: failures.map(({ seconds }) => seconds),
        target: { of: 'max', atMost: 15 },
      },
      {
        name: '100 simulated hosts: CPU time of the busiest host',
        measured:
          'for merging state and scheduling during that failure, with the optimizing compilers of V8, which the agent disables',
        unit: 's',
        samples: failures.map(({ busy }) => busy),
        target: { of: 'max', atMost: 1 },
      },
    ]
  },
}
