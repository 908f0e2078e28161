import { testCluster } from '../../test/support/cluster.ts'
import { sweep } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import { serving } from '../../test/support/lab/shop.ts'
import { openCrowd } from '../kit/crowd.ts'
import { openHttpLoad } from '../kit/http-load.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { lastStartAt, untilRunning } from '../lab/orchestrators.ts'
import { type Build, deployWithBuild, openRelease, TODAY } from '../lab/release-hosts.ts'
import { withLab } from '../lab/with-lab.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const VERSION = '1.1.0'
const NODES = 50
const CONVERGED_WITHIN_MS = 60_000
const REPLICAS = 10

type Builds = readonly [today: Build, old: Build]
type Sampler = () => Promise<number>

/** Takes samples of today's version and of the old one in turn, and lets each go first as often. */
const alternate = async (runs: number, [today, old]: readonly Sampler[]) => {
  const [samples, plain] = [
    [] as number[],
    { what: `Serfnode ${VERSION}`, samples: [] as number[] },
  ]
  const turns = [
    async () => today && samples.push(await today()),
    async () => old && plain.samples.push(await old()),
  ]
  for (let run = 0; run < runs; run++)
    for (const turn of run % 2 === 0 ? turns : turns.toReversed()) await turn()
  return { samples, plain }
}

const toFigures = (figure: Figure): Figure[] =>
  withRatio({ ...figure, name: `${figure.name}, beside ${VERSION}` }, 1)

const measureApi = async (context: ScenarioContext, [today, old]: Builds): Promise<Figure[]> => {
  const cluster = testCluster('bench-old-api')
  const sweepBoth = (): void => {
    for (const each of [context.cluster, cluster]) sweep(each.cluster)
  }
  context.atEnd(async () => {
    sweepBoth()
    cluster[Symbol.dispose]()
  })
  const loads = [
    await openHttpLoad(context, today.image),
    await openHttpLoad({ ...context, cluster }, old.image),
  ]
  const request = { rate: 0, seconds: context.amount(5, 2), watchers: 1 }
  const samplers = loads.map((load) => async () => 1e6 / (await load(request)).perSecond)
  await alternate(1, samplers)
  const times = await alternate(context.runs(6), samplers)
  sweepBoth()
  return toFigures({
    name: 'a request at the top rate of the API',
    measured: `one second divided by the responses to GET /v1/members in it, with eight concurrent requests and one watcher; one sample a run of ${request.seconds} s`,
    unit: 'µs',
    ...times,
  })
}

const measureCrowd = async (context: ScenarioContext, builds: Builds): Promise<Figure[]> => {
  const samplers: Sampler[] = []
  for (const { image } of builds) {
    const crowd = await openCrowd(context, NODES, image)
    samplers.push(async () => {
      const { upS, convergedS } = await crowd.measure('node', CONVERGED_WITHIN_MS)
      return upS + (convergedS ?? CONVERGED_WITHIN_MS / 1000)
    })
  }
  return toFigures({
    name: `${NODES} nodes converge`,
    measured:
      'as in `crowd`, but from the start of the first Serf agent, since the nodes begin to converge before the last one is up',
    unit: 's',
    ...(await alternate(context.runs(4), samplers)),
  })
}

const measureDeploys = (context: ScenarioContext, builds: Builds): Promise<Figure[]> => {
  const { signal } = context
  const web = (revision: number) => ({
    web: { ...serving(`revision ${revision}`), ports: ['8080:80'] },
  })
  const images = [IMAGE, builds[1].image]
  return withLab(
    context,
    6,
    async (lab) => {
      const clusters = await Promise.all(
        builds.map(async (build, index) => {
          const [first, ...others] = lab.hosts.slice(3 * index, 3 * index + 3)
          const hosts = [first!, ...others] as const
          return { hosts, ...(await deployWithBuild(build, hosts, web(0), signal)) }
        }),
      )
      let revision = 0
      const updaters = clusters.map(({ hosts, up }) => async () => {
        const startedAt = Date.now()
        await up(web(++revision))
        const seconds = (Date.now() - startedAt) / 1000
        await untilRunning(hosts, 1, signal)
        return seconds
      })
      const updates = await alternate(context.runs(6), updaters)
      for (const { down } of clusters) await down()
      const starters = clusters.map(({ hosts, up, down }) => async () => {
        const startedAt = Date.now()
        await up({ web: { ...serving('ok'), deploy: { replicas: REPLICAS } } })
        await untilRunning(hosts, REPLICAS, signal)
        const seconds = ((await lastStartAt(hosts)) - startedAt) / 1000
        await down()
        return seconds
      })
      return [
        ...toFigures({
          name: 'an update of one service',
          measured:
            'the whole command `up` on one of three hosts, after a variable of a service with a published port has changed',
          unit: 's',
          ...updates,
        }),
        ...toFigures({
          name: 'ten replicas start',
          measured: 'from the call of `up` until the last container on three hosts has started',
          unit: 's',
          ...(await alternate(context.runs(6), starters)),
        }),
      ]
    },
    images,
  )
}

const toScenario = (name: string, subject: string, measure: typeof measureApi): Scenario => ({
  name: `${name}-release`,
  title: `${subject}, in turn with ${VERSION}`,
  run: async (context) => measure(context, [TODAY, await openRelease(context, VERSION)]),
})

/** What users wait for must take no longer than in an earlier release, on the same machine. */
export const speedReleases: readonly Scenario[] = [
  toScenario('http', 'the HTTP API', measureApi),
  toScenario('crowd', `${NODES} nodes`, measureCrowd),
  toScenario('up', '`serfnode up`', measureDeploys),
]
