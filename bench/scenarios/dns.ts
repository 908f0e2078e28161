import { pause } from '../../src/lib/time.ts'
import { containerAddress } from '../../test/support/cluster.ts'
import {
  buildDnsTools,
  DNS_TOOLS,
  type LookupStats,
  lookUpFor,
  untilLookup,
} from '../../test/support/dns.ts'
import { docker, TEST_LABEL, tryDocker } from '../../test/support/docker.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import type { Figure } from '../report/figure.ts'
import { p99 } from '../report/stats.ts'

const LIBCS = ['glibc', 'musl'] as const
/** The pause after each lookup, so that no resolver monopolises the machine. */
const PAUSE_MS = 1
const KILL_EVERY_MS = 1_000

/** Starts a node with a child, and a plain container, on a network with Docker's embedded DNS. */
const startContainers = async ({ cluster }: ScenarioContext) => {
  await buildDnsTools()
  const network = `${cluster.cluster}-net`
  await docker('network', 'create', '--label', `${TEST_LABEL}=${cluster.cluster}`, network)
  const args = ['--network', network]
  const yml = JSON.stringify({ children: [{ app: { image: DNS_TOOLS, init: true } }] })
  const node = await cluster.start('own', { role: 'own', yml, args })
  const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
  const plain = cluster.container('plain')
  await docker('run', '-d', '--init', '--name', plain, ...label, ...args, DNS_TOOLS)
  const child = cluster.child('own', 'app')
  await untilLookup(child, 'glibc', 'own.serf', [await containerAddress(node)])
  return { node, child, plain }
}

type DnsContainers = Awaited<ReturnType<typeof startContainers>>

/** Runs lookups in a child while its agent is killed repeatedly. */
const withoutAgent = async ({ node, child }: DnsContainers, ms: number, signal: AbortSignal) => {
  const finished = new AbortController()
  const killing = (async () => {
    while (!finished.signal.aborted && !signal.aborted) {
      await tryDocker(['exec', node, 's6-svc', '-k', '/run/service/agent'])
      await pause(KILL_EVERY_MS, finished.signal)
    }
  })()
  const lookups = LIBCS.map((libc) => lookUpFor(child, libc, 'own.serf', { ms, pauseMs: PAUSE_MS }))
  const results = await Promise.all(lookups)
  finished.abort()
  await killing
  return results
}

/** Compares a child's lookups in DNS and in the hosts file with lookups in Docker's DNS. */
export const dns: Scenario = {
  name: 'dns',
  title: 'a child looks up names',
  run: async (context) => {
    const containers = await startContainers(context)
    const { child, plain } = containers
    const ms = context.amount(2_000, 500)
    const stats: Record<string, LookupStats[]> = {}
    const measureLookup = async (
      key: string,
      ...[container, libc, name]: [string, 'glibc' | 'musl', string]
    ) => {
      const result = await lookUpFor(container, libc, name, { ms, pauseMs: PAUSE_MS })
      if (result.failures > 0) throw new Error(`${name}: ${result.error}`)
      stats[key] = [...(stats[key] ?? []), result]
    }
    for (let run = 0; run < context.runs(5); run++) {
      context.note(`run ${run + 1}`)
      context.signal.throwIfAborted()
      for (const libc of LIBCS) {
        await measureLookup(`${libc} dns`, child, libc, 'own.serf')
        await measureLookup(`${libc} hosts`, child, libc, 'own')
        await measureLookup(`${libc} docker`, plain, libc, plain)
      }
    }
    context.note('the agent is killed every second')
    const killed = await withoutAgent(containers, context.amount(20_000, 3_000), context.signal)
    return [
      ...LIBCS.flatMap((libc) => toFigures(libc, stats)),
      {
        name: 'failed lookups while the agent is killed every second',
        measured: `of ${killed.reduce((sum, { lookups }) => sum + lookups, 0)} lookups of \`own.serf\` in a child, by glibc and by musl`,
        unit: '',
        samples: killed.map(({ failures }) => failures),
        target: { of: 'max', atMost: 0 },
      },
      {
        name: 'longest lookup while the agent is killed every second',
        measured: 'the longest of the same lookups, by glibc and by musl',
        unit: 'ms',
        samples: killed.map(({ us }) => (us.at(-1) ?? 0) / 1000),
      },
    ]
  },
}

const toFigures = (libc: string, stats: Record<string, LookupStats[]>): Figure[] => {
  const runs = (from: string) => stats[`${libc} ${from}`] ?? []
  const latencies = (from: string) => runs(from).flatMap(({ us }) => us)
  const worst = (from: string) => runs(from).map(({ us }) => p99(us))
  const docker = "Docker's DNS"
  return [
    {
      name: `lookup of a name in DNS, ${libc}`,
      measured: `getaddrinfo of \`own.serf\` in a child, for IPv4 and IPv6; compared: the name of a container, looked up in a container without a node by ${docker}`,
      unit: 'µs',
      samples: latencies('dns'),
      plain: { what: docker, samples: latencies('docker') },
    },
    {
      name: `lookup of a name in DNS, ${libc}: p99`,
      measured: 'the p99 of the same lookups, one sample a run',
      unit: 'µs',
      samples: worst('dns'),
      plain: { what: docker, samples: worst('docker') },
    },
    {
      name: `lookup of a name in the hosts file, ${libc}`,
      measured: 'getaddrinfo of `own` in the same child',
      unit: 'µs',
      samples: latencies('hosts'),
    },
  ]
}
