import { join } from 'node:path'
import { pause } from '../../src/lib/time.ts'
import { docker } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import { asks, type ComposeProject, composeProject, pageService } from '../kit/compose-project.ts'
import type { Context, Scenario } from '../kit/context.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import { type Figure, surplus } from '../kit/figure.ts'
import { createCpuMeter, memoryOf, processesOf } from '../kit/processes.ts'
import type { TrafficResult } from '../traffic/main.ts'

const HOST = 'serfnode-host'
const NODE = '/usr/local/bin/node'
const [STREAMS, IDLE_SERVICES] = [4, 20]
const PAIR = 18_084
const SETTLE_S = 30
const COMPOSE = 'docker-compose up -d'

/** From the call of `act` until `end`, in seconds; resolves when both are done. */
const timed = async (act: () => Promise<unknown>, end?: () => Promise<number>): Promise<number> => {
  const began = Date.now()
  const [ended, acted] = await Promise.all([end?.(), act().then(() => Date.now())])
  return ((ended ?? acted) - began) / 1000
}

/** `up` on a host that has no node yet, on one that has, and of what runs already; beside Compose. */
const starts = async (
  context: Context,
  first: ComposeProject,
  second: ComposeProject,
): Promise<Figure[]> => {
  const times = { first: [], second: [], again: [], compose: [] } as Record<string, number[]>
  for (let run = 1; run <= context.runs(10); run += 1) {
    context.note(`up, run ${run}`)
    times['first']?.push(await timed(() => first.serfnode('up'), first.untilAnswers))
    times['second']?.push(await timed(() => second.serfnode('up'), second.untilAnswers))
    times['again']?.push(await timed(() => second.serfnode('up')))
    await second.serfnode('down', '-v')
    await first.serfnode('down', '-v')
    times['compose']?.push(await timed(() => first.compose('up', '-d'), first.untilAnswers))
    await first.compose('down', '-v', '-t', '0')
  }
  const { first: one = [], second: two = [], again = [], compose = [] } = times
  const plain = { what: COMPOSE, samples: compose }
  const measured = 'from the call until the page of an app with three services answers'
  const onNew: Figure = {
    name: '`serfnode up` on a new host',
    measured,
    unit: 's',
    samples: one,
    plain,
  }
  const onHost: Figure = {
    name: '`serfnode up` where the node of the host runs',
    measured,
    unit: 's',
    samples: two,
    plain,
  }
  return [
    onNew,
    surplus(onNew, 'extra time on a new host', { of: 'median', atMost: 1.5 }),
    onHost,
    surplus(onHost, 'extra time where the node runs', { of: 'median', atMost: 0.3 }),
    {
      name: '`serfnode up` with nothing to do',
      measured: 'the whole command, when all runs as the file says',
      unit: 's',
      samples: again,
      target: { of: 'median', atMost: 0.6 },
    },
  ]
}

/** A client in a container of the project asks a service by its name, and at its container's own address. */
const traffic = async (context: Context, project: ComposeProject): Promise<Figure[]> => {
  const [client, server] = [`${project.name}-client-1`, `${project.name}-server-1`]
  const format = '{{.NetworkSettings.Networks.serfnode.IPAddress}}'
  const own = await docker('inspect', '-f', format, server)
  const load = async (host: string): Promise<TrafficResult> => {
    const [mb, requests] = [context.amount(1_000, 100), context.amount(5_000, 500)]
    const line = [host, 80, STREAMS, mb, requests].map(String)
    return JSON.parse(await docker('exec', client, NODE, '/traffic', 'load', ...line))
  }
  const results = { name: [] as TrafficResult[], own: [] as TrafficResult[] }
  for (let run = 1; run <= context.runs(10); run += 1) {
    context.note(`traffic, run ${run}`)
    results.name.push(await load('server'))
    results.own.push(await load(own))
  }
  const lost = (of: 'downMbPerS' | 'upMbPerS'): number[] =>
    results.name.map((one, at) => 100 * (1 - one[of] / (results.own[at]?.[of] ?? 1)))
  const what = "the container's own address"
  return [
    {
      name: 'a large transfer from a service by its name',
      measured: `megabytes a second between two containers of one host, ${STREAMS} TCP streams; both ends are Node programs`,
      unit: 'MB/s',
      samples: results.name.map(({ downMbPerS }) => downMbPerS),
      plain: { what, samples: results.own.map(({ downMbPerS }) => downMbPerS) },
    },
    {
      name: 'lost speed by the name',
      measured: 'how much slower that is, run by run, in both directions',
      unit: '%',
      samples: [...lost('downMbPerS'), ...lost('upMbPerS')],
      target: { of: 'median', atMost: 20 },
    },
    {
      name: 'extra time of a request by the name',
      measured: 'median of requests of 100 bytes, one after the other over one connection',
      unit: 'µs',
      samples: results.name.map((one, at) => one.p50Us - (results.own[at]?.p50Us ?? 0)),
      target: { of: 'median', atMost: 150 },
    },
  ]
}

/** Asks for the page all the time, and kills one of the two containers that have it. */
const killed = async (
  { runs, note, signal }: Context,
  { name, port }: ComposeProject,
): Promise<Figure[]> => {
  const [slowest, lost]: [number[], number[]] = [[], []]
  for (let run = 1; run <= runs(10); run += 1) {
    note(`killed, run ${run}`)
    let isOver = false
    let [longest, failures] = [0, 0]
    const asking = (async () => {
      while (!isOver) {
        const began = performance.now()
        if (!(await asks(port))) failures += 1
        longest = Math.max(longest, performance.now() - began)
        await pause(5, signal)
      }
    })()
    await pause(500, signal)
    await docker('kill', `${name}-pair-${1 + (run % 2)}`)
    await pause(4_000, signal)
    isOver = true
    await asking
    slowest.push(longest / 1000)
    lost.push(failures)
  }
  const measured =
    'one of two containers of a service is killed while a client asks for its page, one request after the other'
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
      measured: `${measured}; one that it was answering at that moment is lost with it`,
      unit: '',
      samples: lost,
      target: { of: 'max', atMost: 0 },
    },
  ]
}

const idleHost = async ({ amount, note, signal }: Context): Promise<Figure[]> => {
  note('idle')
  await pause(amount(SETTLE_S, 3) * 1000, signal)
  const processes = await processesOf(HOST)
  const cpu = createCpuMeter(processes)
  const memory: number[] = []
  for (let round = 0; round < amount(30, 2); round += 1) {
    await pause(2_000, signal)
    memory.push(memoryOf(processes).rss)
  }
  return [
    {
      name: `memory of the node of a host with ${IDLE_SERVICES} services (RSS)`,
      measured: 'the sum of VmRSS of all its processes, its forwarder too, every 2 s',
      unit: 'MB',
      samples: memory,
      target: { of: 'median', atMost: 120 },
    },
    {
      name: `CPU of the node of a host with ${IDLE_SERVICES} services`,
      measured: 'user and system time of these processes, in percent of one core',
      unit: '%',
      samples: [cpu()],
      target: { of: 'median', atMost: 1 },
    },
  ]
}

/** `serfnode up` beside Docker Compose, and what the node of the host costs. */
export const services: Scenario = {
  name: 'services',
  title: 'the services of a Compose file',
  run: async (context) => {
    const { cluster, signal } = context
    const program = await bundleProgram('traffic/main.ts', join(cluster.folder, 'traffic'))
    const project = (name: string, port: number, more?: Record<string, object>) =>
      composeProject(cluster.folder, { name, port, ...(more && { more }) }, signal)
    const [first, second] = [project('sntest-one', 18_081), project('sntest-two', 18_082)]
    const app = { image: IMAGE, stop_signal: 'SIGKILL', volumes: [`${program}:/traffic:ro`] }
    const waits = { ...app, entrypoint: [NODE, '-e', 'setInterval(() => {}, 1e6)'] }
    const others = Array.from({ length: IDLE_SERVICES - 6 }, (_, at) => [`idle${at}`, waits])
    const many = project('sntest-many', 18_083, {
      server: { ...app, entrypoint: [NODE, '/traffic', 'serve', '80'] },
      client: waits,
      pair: { ...pageService, scale: 2, ports: [`${PAIR}:80`] },
      ...Object.fromEntries(others),
    })
    context.atEnd(async () => {
      for (const one of [first, second, many]) await one.serfnode('down', '-v').catch(() => {})
    })
    const figures = await starts(context, first, second)
    await many.serfnode('up')
    return [
      ...figures,
      ...(await traffic(context, many)),
      ...(await killed(context, { ...many, port: PAIR })),
      ...(await idleHost(context)),
    ]
  },
}
