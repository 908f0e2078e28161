import { ensureCompose } from '../../scripts/setup/compose.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { pause } from '../../src/lib/time.ts'
import { docker } from '../../test/support/docker.ts'
import {
  type ComposeProject,
  composeProject,
  httpService,
  idleService,
  requestSucceeds,
} from '../kit/compose-project.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const IDLE_SERVICES = 20
const PAIR = 18_084
const COMPOSE = 'docker compose up -d'

/** Seconds from calling `act` until `end`. Resolves when both are done. */
const timed = async (act: () => Promise<unknown>, end?: () => Promise<number>): Promise<number> => {
  const startedAt = Date.now()
  const [ended, acted] = await Promise.all([end?.(), act().then(() => Date.now())])
  return ((ended ?? acted) - startedAt) / 1000
}

/** Times `up` on a new host and on a host with a node, against Compose. */
const measureStarts = async (
  context: ScenarioContext,
  first: ComposeProject,
  second: ComposeProject,
): Promise<Figure[]> => {
  const times = { first: [], second: [], compose: [] } as Record<string, number[]>
  for (let run = 1; run <= context.runs(3); run += 1) {
    context.note(`up, run ${run}`)
    times['first']?.push(await timed(() => first.serfnode('up'), first.untilResponds))
    times['second']?.push(await timed(() => second.serfnode('up'), second.untilResponds))
    await second.serfnode('down', '-v')
    await first.serfnode('down', '-v')
    times['compose']?.push(await timed(() => first.compose('up', '-d'), first.untilResponds))
    await first.compose('down', '-v', '-t', '0')
  }
  const { first: firstTimes = [], second: secondTimes = [], compose = [] } = times
  const plain = { what: COMPOSE, samples: compose }
  const measured = 'from the call until an app with three services responds to HTTP'
  const onNew: Figure = {
    name: '`serfnode up` on a new host',
    measured,
    unit: 's',
    samples: firstTimes,
    plain,
  }
  const onHost: Figure = {
    name: '`serfnode up` where the node of the host runs',
    measured,
    unit: 's',
    samples: secondTimes,
    plain,
  }
  return [...withRatio(onNew, 2), onHost]
}

/** Sends requests continually while one of the service's two containers is killed. */
const measureKill = async (
  { runs, note, signal }: ScenarioContext,
  { name, port }: ComposeProject,
): Promise<Figure[]> => {
  const [slowest, lost]: [number[], number[]] = [[], []]
  for (let run = 1; run <= runs(4); run += 1) {
    note(`killed, run ${run}`)
    let isOver = false
    let [longest, failures] = [0, 0]
    const requesting = (async () => {
      while (!isOver) {
        const startedAt = performance.now()
        if (!(await requestSucceeds(port))) failures += 1
        longest = Math.max(longest, performance.now() - startedAt)
        await pause(5, signal)
      }
    })()
    await pause(500, signal)
    await docker('kill', `${name}-pair-${1 + (run % 2)}`)
    await pause(4_000, signal)
    isOver = true
    await requesting
    slowest.push(longest / 1000)
    lost.push(failures)
  }
  const measured =
    'one of two containers of a service is killed while a client sends it sequential requests'
  return [
    {
      name: 'a killed container: the slowest request',
      measured,
      unit: 's',
      samples: slowest,
      target: { of: 'max', atMost: 1.5 },
    },
    {
      name: 'a killed container: lost requests',
      measured: `${measured}; a request that it was serving at that moment is lost`,
      unit: '',
      samples: lost,
      target: { of: 'max', atMost: 0 },
    },
  ]
}

/** Compares `serfnode up` with Docker Compose, and kills a replica. */
export const services: Scenario = {
  name: 'services',
  title: 'the services of a Compose file',
  run: async (context) => {
    const { cluster, signal } = context
    await ensureCompose(createSteps(), signal)
    const project = (name: string, port: number, more?: Record<string, object>) =>
      composeProject(cluster.folder, { name, port, ...(more && { more }) }, signal)
    const [first, second] = [project('sntest-one', 18_081), project('sntest-two', 18_082)]
    const others = Array.from({ length: IDLE_SERVICES - 4 }, (_, index) => [
      `idle${index}`,
      idleService,
    ])
    const many = project('sntest-many', 18_083, {
      pair: { ...httpService, scale: 2, ports: [`${PAIR}:80`] },
      ...Object.fromEntries(others),
    })
    context.atEnd(async () => {
      for (const composed of [first, second, many])
        await composed.serfnode('down', '-v').catch(() => {})
    })
    // The first command of an installation writes its code cache.
    await first.serfnode('ps')
    const figures = await measureStarts(context, first, second)
    await many.serfnode('up')
    return [...figures, ...(await measureKill(context, { ...many, port: PAIR }))]
  },
}
