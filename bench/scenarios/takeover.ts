import { pause } from '../../src/lib/time.ts'
import { lostRequests, run } from '../../test/support/lab/shop.ts'
import type { Context, Scenario } from '../kit/context.ts'
import type { Figure } from '../kit/figure.ts'
import {
  containersOn,
  everyName,
  killHost,
  pinned,
  type Runner,
  service,
  waitFor,
  withSerfnode,
  withSwarm,
} from '../lab/shared-app.ts'
import { withLab } from '../lab/with-lab.ts'

const SOLOS = ['solo1', 'solo2', 'solo3', 'solo4', 'solo5', 'solo6']
const APP = {
  web: service({ replicas: 3 }),
  client: pinned('h1'),
  ...Object.fromEntries(SOLOS.map((name) => [name, service()])),
}
const REPLICAS = 10

/** Two labs of the same size, one with Serfnode and one with Docker Swarm. */
const inBoth = (
  context: Context,
  hosts: number,
  work: (ours: Runner, swarm: Runner) => Promise<Figure[]>,
) =>
  withLab(context, hosts, (one) =>
    withLab(context, hosts, async (two) =>
      work(await withSerfnode(one), await withSwarm(two, context.signal)),
    ),
  )

const untilRunning = (hosts: Runner['lab']['hosts'], count: number, signal: AbortSignal) =>
  waitFor(
    `${count} containers run`,
    async () => (await containersOn(hosts)).length === count,
    signal,
  )

/** Seconds until the last container has started, by the engines' own times. */
const timeOfUp = async ({ lab, up }: Runner, signal: AbortSignal): Promise<number> => {
  const began = Date.now()
  await up(APP)
  await untilRunning(lab.hosts, REPLICAS, signal)
  const script = 'docker ps -q | xargs docker inspect -f {{.State.StartedAt}}'
  const times = await Promise.all(lab.hosts.map((host) => host.exec(['sh', '-c', script])))
  await everyName(lab.host('h1'), ['web', ...SOLOS])
  return (Math.max(...times.join('\n').split('\n').map(Date.parse)) - began) / 1000
}

/** Cuts h2 off until the others have taken over, and heals that. */
const cutAndHeal = async ({ lab, whole }: Runner, signal: AbortSignal) => {
  const before = await containersOn(lab.hosts)
  await lab.cut({ host: 'h2', how: 'link' })
  await untilRunning([lab.host('h1'), lab.host('h3')], REPLICAS, signal)
  await pause(4_000, signal)
  await lab.heal()
  const healedAt = Date.now()
  await untilRunning(lab.hosts, REPLICAS, signal)
  const once = (Date.now() - healedAt) / 1000
  await whole()
  const after = new Set((await containersOn(lab.hosts)).map(({ id }) => id))
  return { once, interrupted: before.filter(({ id }) => !after.has(id)).length }
}

const ofThree = (context: Context) =>
  inBoth(context, 3, async (...runners) => {
    const { signal } = context
    const found: Record<string, number>[][] = [[], []]
    for (let count = 1; count <= context.runs(10); count++) {
      context.note(`three hosts, run ${count}`)
      const ups = [await timeOfUp(runners[0], signal), await timeOfUp(runners[1], signal)]
      // Both mostly wait for their time-outs.
      const cuts = await Promise.all(runners.map((one) => cutAndHeal(one, signal)))
      const deaths = await Promise.all(runners.map(({ lab }) => killHost(lab, 'h3', 'h1')))
      for (const [at, { seconds, asked, diedAt }] of deaths.entries()) {
        found[at]?.push({
          up: ups[at] ?? 0,
          ...cuts[at],
          seconds,
          lost: lostRequests(asked).length,
          late: lostRequests(asked, diedAt + 2_000).length,
        })
      }
      await Promise.all(
        runners.map(({ lab, whole, down }) => lab.boot('h3').then(whole).then(down)),
      )
    }
    const of = (key: string) => {
      const [ours = [], swarm = []] = found.map((runs) => runs.map((one) => one[key] ?? 0))
      return { samples: ours, plain: { what: 'Docker Swarm', samples: swarm } }
    }
    const asking =
      'a client on another host asks a service with three replicas 20 times a second, and waits 3 s for each answer'
    return [
      {
        name: 'ten replicas start on three hosts',
        measured: 'from the call until the last container has started; the images are there',
        unit: 's',
        ...of('up'),
        target: { of: 'p95', atMost: 4 },
      },
      {
        name: 'one of three hosts dies: until every name answers',
        measured:
          'from the power cut until a client has an answer from each service of that host, most of which have one replica',
        unit: 's',
        ...of('seconds'),
        target: { of: 'p95', atMost: 12 },
      },
      { name: 'requests lost meanwhile', measured: asking, unit: '', ...of('lost') },
      {
        name: 'requests lost later than 2 s after the death',
        measured: asking,
        unit: '',
        ...of('late'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'a healed cut: interrupted containers',
        measured: 'of those that ran before one host was cut off until the others had taken over',
        unit: '',
        ...of('interrupted'),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'a healed cut: until each replica runs once',
        measured:
          'from the healing until the engines list ten containers again, looked at twice a second',
        unit: 's',
        ...of('once'),
        target: { of: 'p95', atMost: 3 },
      },
    ]
  })

const PATIENCE_S = 120

const ofTwo = (context: Context) =>
  inBoth(context, 2, async (ours, swarm) => {
    for (const { lab, up } of [ours, swarm]) {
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
        samples.push((await killHost(ours.lab, 'h1', 'h2')).seconds)
        await ours.lab.boot('h1')
        await ours.whole()
        await run(ours.lab.host('h1'), 'rebalance')
      }
      return samples
    }
    const patienceS = context.amount(PATIENCE_S, 10)
    const [samples, { seconds }] = await Promise.all([
      measure(),
      killHost(swarm.lab, 'h1', 'h2', patienceS * 1000),
    ])
    const ofSwarm =
      seconds < patienceS ? `took ${seconds} s` : `had not taken over after ${patienceS} s`
    return [
      {
        name: 'one of two hosts dies: until every name answers',
        measured: `the first host loses power. Docker Swarm, whose manager that is, ${ofSwarm}`,
        unit: 's',
        samples,
        target: { of: 'p95', atMost: 12 },
      },
    ]
  })

export const takeover: Scenario = {
  name: 'takeover',
  title: 'three hosts share a Compose file',
  run: ofThree,
}
export const takeoverOfTwo: Scenario = {
  name: 'takeover-two',
  title: 'two hosts share a Compose file',
  run: ofTwo,
}
