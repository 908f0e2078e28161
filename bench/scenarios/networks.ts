import { join } from 'node:path'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import { joinHosts, up } from '../../test/support/lab/shop.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { BARE_TUNNEL, bareTunnelAddress, openBareTunnel } from '../lab/bare-tunnel.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'
import type { TrafficResult } from '../traffic/main.ts'

const TRAFFIC = ['/usr/local/bin/node', '/traffic']
const STREAMS = 4
const CONNECTIONS = 20_000
const CLIENT = 'shop-client-1'

/** From a container on the first host to a name or address. */
type Route = { container: string; target: string }

const toProject = (mount: string, hosts: readonly string[], extraCount = 0) => {
  const server = (host: string) => ({
    image: IMAGE,
    entrypoint: [...TRAFFIC, 'serve', '80'],
    volumes: [mount],
    stop_signal: 'SIGKILL',
    deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
  })
  const extras = Array.from({ length: extraCount }, (_, index) => `extra${index}`)
  return {
    services: Object.fromEntries([
      ['client', server('h1')],
      ['pair', { ...server('h1'), scale: 2 }],
      ...hosts.map((host) => [`on-${host}`, server(host)]),
      ...extras.map((name) => [name, { ...server('h1'), networks: [name] }]),
    ]),
    networks: Object.fromEntries(extras.map((name) => [name, {}])),
  }
}

const addressOf = (host: LabHost, container: string): Promise<string> =>
  host.docker('inspect', '-f', '{{.NetworkSettings.Networks.shop_default.IPAddress}}', container)

/** Alternates between a route through Serfnode and its baseline. */
const compareRoutes = async (
  { runs, amount, note }: ScenarioContext,
  host: LabHost,
  {
    title,
    what,
    mb,
    ours,
    plain,
  }: { title: string; what: string; mb: number; ours: Route; plain: Route },
): Promise<Figure[]> => {
  const load = async ({ container, target }: Route): Promise<TrafficResult> => {
    const line = [target, 80, STREAMS, amount(mb, mb / 10), amount(3_000, 300)].map(String)
    return JSON.parse(await host.docker('exec', container, ...TRAFFIC, 'load', ...line))
  }
  const pairs: [ours: TrafficResult, plain: TrafficResult][] = []
  for (let run = 1; run <= runs(10); run += 1) {
    note(`${title}, run ${run}`)
    pairs.push([await load(ours), await load(plain)])
  }
  const lost = (field: 'downMbPerS' | 'upMbPerS'): number[] =>
    pairs.map(([a, b]) => 100 * (1 - a[field] / b[field]))
  const compared = (field: keyof TrafficResult) => ({
    samples: pairs.map(([a]) => a[field]),
    plain: { what, samples: pairs.map(([, b]) => b[field]) },
  })
  return [
    {
      name: `${title}: a large transfer`,
      measured: `megabytes a second from a service's virtual address, ${STREAMS} TCP streams; both ends are Node programs`,
      unit: 'MB/s',
      ...compared('downMbPerS'),
    },
    {
      name: `${title}: throughput loss`,
      measured: 'how much slower that is, run by run, in both directions',
      unit: '%',
      samples: [...lost('downMbPerS'), ...lost('upMbPerS')],
      target: { of: 'median', atMost: 10 },
    },
    {
      name: `${title}: a request`,
      measured: 'median of requests of 100 bytes, sent sequentially over one connection',
      unit: 'µs',
      ...compared('p50Us'),
    },
  ]
}

const measureConnections = async (
  { runs, note }: ScenarioContext,
  host: LabHost,
): Promise<Figure> => {
  const addresses = await Promise.all(
    [1, 2].map((number) => addressOf(host, `shop-pair-${number}`)),
  )
  const countFailures = async (targets: readonly string[]): Promise<number> => {
    // A new network namespace has no closed connections that still hold their ports.
    await host.docker('restart', '-t', '0', CLIENT)
    const line = [...TRAFFIC, 'hold', '80', String(CONNECTIONS / targets.length), ...targets]
    return CONNECTIONS - Number(await host.docker('exec', CLIENT, ...line))
  }
  const [samples, plain]: [number[], number[]] = [[], []]
  for (let run = 1; run <= runs(3); run += 1) {
    note(`connections, run ${run}`)
    samples.push(await countFailures(['pair', 'pair']))
    plain.push(await countFailures(addresses))
  }
  return {
    name: `failed among ${CONNECTIONS.toLocaleString('en')} simultaneous connections`,
    measured:
      'one container opens them to the virtual address of two replicas, and then each must echo a byte',
    unit: '',
    samples,
    plain: { what: "the containers' own addresses", samples: plain },
    target: { of: 'max', atMost: 0 },
  }
}

/** The fewest processes in three looks, since health checks and helpers come and go. */
const countOwnProcesses = async (host: LabHost): Promise<number> => {
  const script = `docker ps --format '{{.Names}}' | grep -v '^shop-' | xargs -n1 docker top | grep -vc ^UID`
  const counts: number[] = []
  for (const _ of [1, 2, 3])
    counts.push(Number(await host.exec(['sh', '-c', `sleep 2; ${script}`])))
  return Math.min(...counts)
}

const measureProcesses = async (
  { runs }: ScenarioContext,
  host: LabHost,
  mount: string,
): Promise<Figure> => {
  const counts = [await countOwnProcesses(host)]
  for (let extraCount = 1; extraCount <= runs(3); extraCount += 1) {
    await up(host, toProject(mount, ['h1'], extraCount))
    counts.push(await countOwnProcesses(host))
  }
  return {
    name: 'processes for one more service and network',
    measured:
      "in all of Serfnode's own containers, after `up` of a service on a new network, without published ports",
    unit: '',
    samples: counts.slice(1).map((count, index) => count - counts[index]!),
    target: { of: 'max', atMost: 0 },
  }
}

/** What the router and the tunnel cost the traffic between services. */
export const networks: Scenario = {
  name: 'networks',
  title: 'the networks of a Compose file',
  run: (context) =>
    withLab(context, 2, async (lab) => {
      const [h1, h2] = [lab.host('h1'), lab.host('h2')]
      // Lab hosts share this machine's temporary folder.
      const program = await bundleProgram(
        'traffic/main.ts',
        join(context.cluster.folder, 'traffic'),
      )
      const mount = `${program}:/traffic:ro`
      await up(h1, toProject(mount, ['h1']))
      const oneHost = [
        ...(await compareRoutes(context, h1, {
          title: 'by name on one host',
          what: "the container's own address",
          mb: 1_000,
          ours: { container: CLIENT, target: 'on-h1' },
          plain: { container: CLIENT, target: await addressOf(h1, 'shop-on-h1-1') },
        })),
        await measureConnections(context, h1),
        await measureProcesses(context, h1, mount),
      ]

      await joinHosts(h1, [h2])
      await up(h1, toProject(mount, ['h1', 'h2']))
      await openBareTunnel([h1, h2], mount)
      await h2.docker('exec', '-d', BARE_TUNNEL, ...TRAFFIC, 'serve', '80')
      const twoHosts = await compareRoutes(context, h1, {
        title: 'between hosts',
        what: 'a bare tunnel',
        mb: 200,
        ours: { container: CLIENT, target: 'on-h2' },
        plain: { container: BARE_TUNNEL, target: bareTunnelAddress(1) },
      })
      return [...oneHost, ...twoHosts]
    }),
}
