import { join } from 'node:path'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { startNode } from '../../test/support/lab/nodes.ts'
import type { Context, Scenario } from '../kit/context.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { Figure } from '../kit/figure.ts'
import { until } from '../kit/until.ts'
import { series } from '../lab/series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { TrafficResult } from '../traffic/main.ts'

const [RELAYED, PUBLISHED, HIDDEN, STREAMS] = [8080, 8081, 81, 4]

const NODE = '/usr/local/bin/node'

/** What `tc` lets a host send. */
const LIMIT = 'tbf rate 1gbit burst 256kb latency 50ms'

/** How a client on another host gets to the service, and where it asks for it. */
const WAYS = ['forwarded', 'relayed', 'published'] as const
type Way = (typeof WAYS)[number]

/**
 * The same program in children of a node, one behind its relay and one that nothing publishes, and in a
 * plain container with a published port. The client is in a child of another node.
 */
const startAll = async (context: Context, lab: Lab) => {
  const { cluster, signal } = context
  // Hosts have the folder for temporary files of this machine.
  const program = await bundleProgram('traffic/main.ts', join(cluster.folder, 'traffic'))
  const [serving, asking] = [lab.host('h1'), lab.host('h2')]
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
  const node = await start(serving, 'serving', children, { SERFNODE_REACH: 'hosts' })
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
  await serving.docker(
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
    asking,
    'asking',
    { app: child('-e', 'setInterval(() => {}, 1e6)') },
    { PEER },
  )
  const places: Record<Way, [host: string, port: number]> = {
    forwarded: ['serving', HIDDEN],
    relayed: [serving.address, RELAYED],
    published: [serving.address, PUBLISHED],
  }
  const load = async (way: Way, mb: number, requests: number): Promise<TrafficResult> => {
    const line = [...places[way], STREAMS, mb, requests].map(String)
    const from = ['exec', 'app_app_asking', NODE, '/traffic', 'load']
    return JSON.parse(await asking.docker(...from, ...line))
  }
  const ready = async () => {
    const tried = WAYS.map((way) => load(way, 1, 1).catch(() => undefined))
    return (await Promise.all(tried)).every(Boolean) || undefined
  }
  await until('all answer', ready, { signal, withinMs: 60_000, everyMs: 200 })
  const forwarderMb = async (): Promise<number> => {
    const sum =
      "for at in /proc/[0-9]*; do grep -qx haproxy $at/comm && cat $at/smaps_rollup; done 2>/dev/null | awk '/^Pss:/ { kb += $2 } END { print kb }'"
    return (Number(await client.inside('sh', '-c', sum)) * 1024) / 1e6
  }
  return { load, forwarderMb }
}

type Runs = Record<Way, TrafficResult[]>

type Wanted = {
  name: string
  way: Way
  lostSpeed: number
  extraTime: Pick<Figure, 'unit' | 'target'>
}

const figuresOf = (
  runs: Runs,
  { name, way, lostSpeed, extraTime }: Wanted,
  { mb, requests }: { mb: number; requests: number },
): Figure[] => {
  const pair = (
    of: keyof TrafficResult,
    figure: Pick<Figure, 'name' | 'measured' | 'unit'>,
  ): Figure => ({
    ...figure,
    samples: runs[way].map((result) => result[of]),
    plain: { what: 'docker run -p', samples: runs.published.map((result) => result[of]) },
  })
  /** How much worse this way is, pair by pair. */
  const worse = (
    of: keyof TrafficResult,
    which: string,
    { unit, target }: Pick<Figure, 'unit' | 'target'>,
  ): Figure => ({
    name: which,
    measured: `how much worse "${which.replace(/:.*/, '')}" is than the published port, run by run`,
    unit,
    samples: runs[way].map((result, at) => {
      const plain = runs.published[at]![of]
      if (unit === 'µs') return result[of] - plain
      const share = result[of] / plain
      return 100 * (of.endsWith('Us') ? share - 1 : 1 - share)
    }),
    ...(target && { target }),
  })
  const speed = { unit: '%', target: { of: 'median', atMost: lostSpeed } } as const
  const by = `between containers on two hosts, ${STREAMS} TCP streams, ${mb} MB in all; both ends are Node programs, and both hosts share the processors of one machine, which limit the speed`
  const asked = `time of a request with its answer, 100 bytes each: ${requests} of them, one after the other over one connection, one sample a run`
  return [
    pair('downMbPerS', {
      name: `${name}, from the service`,
      measured: `megabytes a second ${by}`,
      unit: 'MB/s',
    }),
    worse('downMbPerS', `${name}, from the service: lost speed`, speed),
    pair('upMbPerS', {
      name: `${name}, to the service`,
      measured: `megabytes a second ${by}`,
      unit: 'MB/s',
    }),
    worse('upMbPerS', `${name}, to the service: lost speed`, speed),
    pair('p50Us', { name: `${name}, a request: median`, measured: asked, unit: 'µs' }),
    worse('p50Us', `${name}, a request: extra time`, extraTime),
    pair('p99Us', { name: `${name}, a request: p99`, measured: asked, unit: 'µs' }),
  ]
}

/** A child's port through the node's relay and through the forwarders, beside that of a plain container. */
export const relay: Scenario = {
  name: 'relay',
  title: 'a service on another host',
  run: (context) =>
    withLab(context, 2, async (lab) => {
      const { load, forwarderMb } = await startAll(context, lab)
      const amounts = { mb: context.amount(400, 100), requests: context.amount(2_000, 500) }
      const all: Runs = { forwarded: [], relayed: [], published: [] }
      await series(context, 'in turns', context.runs(20), async (run) => {
        // Each is first in every third run.
        for (const at of WAYS.keys()) {
          const way = WAYS[(run + at) % WAYS.length]!
          all[way].push(await load(way, amounts.mb, amounts.requests))
        }
      })
      // The speed of one machine says little of two, which a network connects.
      await Promise.all(
        lab.hosts.map((host) =>
          host.exec(['tc', 'qdisc', 'add', 'dev', 'eth0', 'root', ...LIMIT.split(' ')]),
        ),
      )
      const limited: Runs = { forwarded: [], relayed: [], published: [] }
      await series(context, 'at 1 Gbit/s', context.runs(10), async () => {
        for (const way of ['forwarded', 'published'] as const) {
          limited[way].push(await load(way, amounts.mb / 2, 100))
        }
      })
      const relayed: Wanted = {
        name: 'relay',
        way: 'relayed',
        lostSpeed: 20,
        extraTime: { unit: '%', target: { of: 'median', atMost: 25 } },
      }
      const forwarded: Wanted = {
        name: 'forwarder',
        way: 'forwarded',
        lostSpeed: 30,
        extraTime: { unit: 'µs', target: { of: 'median', atMost: 200 } },
      }
      return [
        ...figuresOf(all, relayed, amounts),
        ...figuresOf(all, forwarded, amounts),
        {
          name: 'forwarder over 1 Gbit/s, from the service',
          measured:
            'megabytes a second as above, while each host can send 1 Gbit/s at most, as an ordinary network card does',
          unit: 'MB/s',
          samples: limited.forwarded.map(({ downMbPerS }) => downMbPerS),
          plain: {
            what: 'docker run -p',
            samples: limited.published.map(({ downMbPerS }) => downMbPerS),
          },
        },
        {
          name: 'memory of the forwarder',
          measured:
            'of both HAProxy processes in the node of the client after these transfers (PSS: shared memory is divided among its users)',
          unit: 'MB',
          samples: [await forwarderMb()],
        },
      ]
    }),
}
