import { pause } from '../../src/lib/time.ts'
import { lostRequests, run } from '../../test/support/lab/shop.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import {
  killHost,
  lastStartAt,
  listAppContainers,
  type Orchestrator,
  pinned,
  service,
  setUpSerfnode,
  setUpSwarm,
  untilNamesRespond,
  untilRunning,
} from '../lab/orchestrators.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const SOLOS = ['solo1', 'solo2', 'solo3', 'solo4', 'solo5', 'solo6']
const APP = {
  web: service({ replicas: 3 }),
  client: pinned('h1'),
  ...Object.fromEntries(SOLOS.map((name) => [name, service()])),
}
const REPLICAS = 10

/** Opens two labs of the same size, one with Serfnode and one with Docker Swarm. */
const withBothOrchestrators = (
  context: ScenarioContext,
  hosts: number,
  work: (serfnode: Orchestrator, swarm: Orchestrator) => Promise<Figure[]>,
) =>
  withLab(context, hosts, (serfnodeLab) =>
    withLab(context, hosts, async (swarmLab) =>
      work(await setUpSerfnode(serfnodeLab), await setUpSwarm(swarmLab, context.signal)),
    ),
  )

/** Seconds until the last container has started, by the engines' timestamps. */
const measureUp = async ({ lab, up }: Orchestrator, signal: AbortSignal): Promise<number> => {
  const startedAt = Date.now()
  await up(APP)
  await untilRunning(lab.hosts, REPLICAS, signal)
  const endedAt = await lastStartAt(lab.hosts)
  await untilNamesRespond(lab.host('h1'), ['web', ...SOLOS])
  return (endedAt - startedAt) / 1000
}

/** Partitions h2 until the other hosts have taken over, then heals the partition. */
const partitionAndHeal = async ({ lab, untilReady }: Orchestrator, signal: AbortSignal) => {
  const before = await listAppContainers(lab.hosts)
  await lab.cut({ host: 'h2', how: 'link' })
  await untilRunning([lab.host('h1'), lab.host('h3')], REPLICAS, signal)
  await pause(4_000, signal)
  await lab.heal()
  const healedAt = Date.now()
  await untilRunning(lab.hosts, REPLICAS, signal)
  const once = (Date.now() - healedAt) / 1000
  await untilReady()
  const after = new Set((await listAppContainers(lab.hosts)).map(({ id }) => id))
  return { once, interrupted: before.filter(({ id }) => !after.has(id)).length }
}

const measureThreeHosts = (context: ScenarioContext) =>
  withBothOrchestrators(context, 3, async (...orchestrators) => {
    const { signal } = context
    const results: Record<string, number>[][] = [[], []]
    for (let count = 1; count <= context.runs(10); count++) {
      context.note(`three hosts, run ${count}`)
      const ups = [
        await measureUp(orchestrators[0], signal),
        await measureUp(orchestrators[1], signal),
      ]
      // Run concurrently, because both mostly wait for timeouts.
      const partitions = await Promise.all(
        orchestrators.map((orchestrator) => partitionAndHeal(orchestrator, signal)),
      )
      const deaths = await Promise.all(orchestrators.map(({ lab }) => killHost(lab, 'h3', 'h1')))
      for (const [index, { seconds, timedRequests, diedAt }] of deaths.entries()) {
        results[index]?.push({
          up: ups[index] ?? 0,
          ...partitions[index],
          seconds,
          lost: lostRequests(timedRequests).length,
          late: lostRequests(timedRequests, diedAt + 2_000).length,
        })
      }
      await Promise.all(
        orchestrators.map(({ lab, untilReady, down }) =>
          lab.boot('h3').then(untilReady).then(down),
        ),
      )
    }
    const compare = (key: string) => {
      const [serfnode = [], swarm = []] = results.map((runs) =>
        runs.map((sample) => sample[key] ?? 0),
      )
      return { samples: serfnode, plain: { what: 'Docker Swarm', samples: swarm } }
    }
    const clientText =
      'a client on another host sends 20 requests a second to a service with three replicas, with a timeout of 3 s'
    return [
      {
        name: 'ten replicas start on three hosts',
        measured:
          'from the call until the last container has started; the images are already present',
        unit: 's',
        ...compare('up'),
        target: { of: 'p95', atMost: 4 },
      },
      {
        name: 'one of three hosts dies: until every name answers',
        measured:
          'from the power loss until a client has an answer from each service of that host, most of which have one replica',
        unit: 's',
        ...compare('seconds'),
        target: { of: 'p95', atMost: 9 },
      },
      {
        name: 'requests lost during the failover',
        measured: clientText,
        unit: '',
        ...compare('lost'),
      },
      {
        name: 'requests lost later than 2 s after the failure',
        measured: clientText,
        unit: '',
        ...compare('late'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'a healed partition: interrupted containers',
        measured:
          'containers from before the partition that no longer run after it; one host was partitioned until the others had taken over',
        unit: '',
        ...compare('interrupted'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'a healed partition: until each replica runs once',
        measured:
          'from the end of the partition until the engines list ten containers again, polled twice a second',
        unit: 's',
        ...compare('once'),
        target: { of: 'p95', atMost: 3 },
      },
    ]
  })

const TIMEOUT_S = 120

const measureTwoHosts = (context: ScenarioContext) =>
  withBothOrchestrators(context, 2, async (serfnode, swarm) => {
    for (const { lab, up } of [serfnode, swarm]) {
      await up({
        web: service({ replicas: 2 }),
        client: pinned('h2'),
        solo1: service(),
        solo2: service(),
        solo3: service(),
      })
      await untilRunning(lab.hosts, 6, context.signal)
    }
    const measure = async (): Promise<number[]> => {
      const samples: number[] = []
      for (let count = 1; count <= context.runs(10); count++) {
        context.note(`two hosts, run ${count}`)
        samples.push((await killHost(serfnode.lab, 'h1', 'h2')).seconds)
        await serfnode.lab.boot('h1')
        await serfnode.untilReady()
        await run(serfnode.lab.host('h1'), 'rebalance')
      }
      return samples
    }
    const timeoutS = context.amount(TIMEOUT_S, 10)
    const [samples, { seconds }] = await Promise.all([
      measure(),
      killHost(swarm.lab, 'h1', 'h2', timeoutS * 1000),
    ])
    const swarmText =
      seconds < timeoutS ? `took ${seconds} s` : `had not taken over after ${timeoutS} s`
    return [
      {
        name: 'one of two hosts dies: until every name answers',
        measured: `the first host loses power. Docker Swarm, whose manager runs there, ${swarmText}`,
        unit: 's',
        samples,
        target: { of: 'p95', atMost: 12 },
      },
    ]
  })

export const takeover: Scenario = {
  name: 'takeover',
  title: 'three hosts run a Compose file',
  run: measureThreeHosts,
}
export const takeoverTwoHosts: Scenario = {
  name: 'takeover-two',
  title: 'two hosts run a Compose file',
  run: measureTwoHosts,
}
