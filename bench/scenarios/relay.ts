import { join } from 'node:path'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { startNode } from '../../test/support/lab/nodes.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'
import type { TrafficResult } from '../traffic/main.ts'

const [RELAYED, PUBLISHED, HIDDEN, STREAMS] = [8080, 8081, 81, 4]

const NODE = '/usr/local/bin/node'

/** The `tc` rate limit for a host's outgoing traffic. */
const LIMIT = 'tbf rate 1gbit burst 256kb latency 50ms'

/** The routes by which a client on another host reaches the service. */
const ROUTES = ['proxied', 'relayed', 'published'] as const
type TrafficRoute = (typeof ROUTES)[number]

/**
 * Runs the same server three times: as a child behind the relay, as a child with no published port,
 * and as a plain container with a published port. The client is a child of another node.
 */
const startServers = async (context: ScenarioContext, lab: Lab) => {
  const { cluster, signal } = context
  // Lab hosts share this machine's temporary folder.
  const program = await bundleProgram('traffic/main.ts', join(cluster.folder, 'traffic'))
  const [serverHost, clientHost] = [lab.host('h1'), lab.host('h2')]
  const child = (...args: string[]) => ({
    image: IMAGE,
    entrypoint: [NODE, ...args],
    volumes: [`${program}:/traffic:ro`],
    stop_signal: 'SIGKILL',
  })
  const start = async (host: LabHost, role: string, children: object, env: object) => {
    await host.write(`/srv/${role}.yml`, JSON.stringify({ children }))
    const args = ['-v', `/srv/${role}.yml:/serfnode.yml:ro`]
    return startNode(host, { role, env: { ...env }, args })
  }
  const children = {
    relayed: { ...child('/traffic', 'serve', '80'), ports: [`${RELAYED}:80`] },
    hidden: { ...child('/traffic', 'serve', `${HIDDEN}`), expose: [HIDDEN] },
  }
  const node = await start(serverHost, 'server', children, { SERFNODE_REACH: 'hosts' })
  const token = () => node.inside('serfnode', 'token').catch(() => undefined)
  const PEER = await until('the node has a token', token, { signal, withinMs: 30_000 })
  const published = [
    '-p',
    `${PUBLISHED}:80`,
    '--entrypoint',
    NODE,
    IMAGE,
    '/traffic',
    'serve',
    '80',
  ]
  await serverHost.docker(
    'run',
    '-d',
    '--name',
    'published',
    '--label',
    'io.serfnode.helper=bench',
    '--init',
    '-v',
    `${program}:/traffic:ro`,
    ...published,
  )
  const client = await start(
    clientHost,
    'client',
    { app: child('-e', 'setInterval(() => {}, 1e6)') },
    { PEER },
  )
  const addresses: Record<TrafficRoute, [host: string, port: number]> = {
    proxied: ['server', HIDDEN],
    relayed: [serverHost.address, RELAYED],
    published: [serverHost.address, PUBLISHED],
  }
  const load = async (
    route: TrafficRoute,
    mb: number,
    requests: number,
  ): Promise<TrafficResult> => {
    const line = [...addresses[route], STREAMS, mb, requests].map(String)
    const from = ['exec', 'app_app_client', NODE, '/traffic', 'load']
    return JSON.parse(await clientHost.docker(...from, ...line))
  }
  const ready = async () => {
    const attempts = ROUTES.map((route) => load(route, 1, 1).catch(() => undefined))
    return (await Promise.all(attempts)).every(Boolean) || undefined
  }
  await until('all answer', ready, { signal, withinMs: 60_000, everyMs: 200 })
  const proxyMb = async (): Promise<number> => {
    const sum =
      "for at in /proc/[0-9]*; do grep -qx haproxy $at/comm && cat $at/smaps_rollup; done 2>/dev/null | awk '/^Pss:/ { kb += $2 } END { print kb }'"
    return (Number(await client.inside('sh', '-c', sum)) * 1024) / 1e6
  }
  return { load, proxyMb }
}

type RouteSamples = Record<TrafficRoute, TrafficResult[]>

type RouteTargets = {
  name: string
  route: TrafficRoute
  /** Absent for a route that encrypts, which a published port does not. */
  lostSpeed?: number
  extraTime: Pick<Figure, 'unit' | 'target'>
}

const toFigures = (
  runs: RouteSamples,
  { name, route, lostSpeed, extraTime }: RouteTargets,
  { mb, requests }: { mb: number; requests: number },
): Figure[] => {
  const pair = (
    field: keyof TrafficResult,
    figure: Pick<Figure, 'name' | 'measured' | 'unit'>,
  ): Figure => ({
    ...figure,
    samples: runs[route].map((result) => result[field]),
    plain: { what: 'docker run -p', samples: runs.published.map((result) => result[field]) },
  })
  /** The overhead of this route over the published port, pair by pair. */
  const routeOverhead = (
    field: keyof TrafficResult,
    figureName: string,
    { unit, target }: Pick<Figure, 'unit' | 'target'>,
  ): Figure => ({
    name: figureName,
    measured: `how much worse "${figureName.replace(/:.*/, '')}" is than the published port, run by run`,
    unit,
    samples: runs[route].map((result, index) => {
      const plain = runs.published[index]![field]
      if (unit === 'µs') return result[field] - plain
      const ratio = result[field] / plain
      return 100 * (field.endsWith('Us') ? ratio - 1 : 1 - ratio)
    }),
    ...(target && { target }),
  })
  const speed: Pick<Figure, 'unit' | 'target'> = {
    unit: '%',
    ...(lostSpeed && { target: { of: 'median', atMost: lostSpeed } }),
  }
  const setup = `between containers on two hosts, ${STREAMS} TCP streams, ${mb} MB in all; both ends are Node programs, and both hosts share the processors of one machine, which limit the speed`
  const requestMethod = `round-trip time of a request, 100 bytes each: ${requests} of them, sent sequentially over one connection, one sample a run`
  return [
    pair('downMbPerS', {
      name: `${name}, from the service`,
      measured: `megabytes a second ${setup}`,
      unit: 'MB/s',
    }),
    routeOverhead('downMbPerS', `${name}, from the service: throughput loss`, speed),
    pair('upMbPerS', {
      name: `${name}, to the service`,
      measured: `megabytes a second ${setup}`,
      unit: 'MB/s',
    }),
    routeOverhead('upMbPerS', `${name}, to the service: throughput loss`, speed),
    pair('p50Us', { name: `${name}, a request: median`, measured: requestMethod, unit: 'µs' }),
    routeOverhead('p50Us', `${name}, a request: extra time`, extraTime),
    pair('p99Us', { name: `${name}, a request: p99`, measured: requestMethod, unit: 'µs' }),
  ]
}

/** Compares a child's port through the relay and through the proxy with a plain published port. */
export const relay: Scenario = {
  name: 'relay',
  title: 'a service on another host',
  run: (context) =>
    withLab(context, 2, async (lab) => {
      const { load, proxyMb } = await startServers(context, lab)
      const amounts = { mb: context.amount(400, 100), requests: context.amount(2_000, 500) }
      const unlimited: RouteSamples = { proxied: [], relayed: [], published: [] }
      await runSeries(context, 'alternating', context.runs(20), async (run) => {
        // Rotate the order, so that each route goes first in every third run.
        for (const index of ROUTES.keys()) {
          const route = ROUTES[(run + index) % ROUTES.length]!
          unlimited[route].push(await load(route, amounts.mb, amounts.requests))
        }
      })
      // Throughput within one machine says little about a real network, so limit the rate too.
      await Promise.all(
        lab.hosts.map((host) =>
          host.exec(['tc', 'qdisc', 'add', 'dev', 'eth0', 'root', ...LIMIT.split(' ')]),
        ),
      )
      const limited: RouteSamples = { proxied: [], relayed: [], published: [] }
      await runSeries(context, 'at 1 Gbit/s', context.runs(10), async () => {
        for (const route of ['proxied', 'published'] as const) {
          limited[route].push(await load(route, amounts.mb / 2, 100))
        }
      })
      const relayed: RouteTargets = {
        name: 'relay',
        route: 'relayed',
        lostSpeed: 20,
        extraTime: { unit: '%', target: { of: 'median', atMost: 25 } },
      }
      const proxied: RouteTargets = {
        name: 'proxy',
        route: 'proxied',
        extraTime: { unit: 'µs', target: { of: 'median', atMost: 200 } },
      }
      return [
        ...toFigures(unlimited, relayed, amounts),
        ...toFigures(unlimited, proxied, amounts),
        {
          name: 'proxy over 1 Gbit/s, from the service',
          measured:
            'megabytes a second as above, while each host can send 1 Gbit/s at most, as an ordinary network card does',
          unit: 'MB/s',
          samples: limited.proxied.map(({ downMbPerS }) => downMbPerS),
          plain: {
            what: 'docker run -p',
            samples: limited.published.map(({ downMbPerS }) => downMbPerS),
          },
        },
        {
          name: 'proxy over 1 Gbit/s: throughput loss',
          measured:
            'against the published port, run by run; the link limits both, and not the cipher',
          unit: '%',
          samples: limited.proxied.map(
            ({ downMbPerS }, run) => 100 * (1 - downMbPerS / limited.published[run]!.downMbPerS),
          ),
          target: { of: 'median', atMost: 5 },
        },
        {
          name: 'memory of the proxy',
          measured:
            'of both HAProxy processes in the node of the client after these transfers (PSS: shared memory is divided among its users)',
          unit: 'MB',
          samples: [await proxyMb()],
        },
      ]
    }),
}
