import { IMAGE } from '../../test/support/images.ts'
import { PROXY_CONTAINER, ROOT_FILE, visit } from '../../test/support/ingress.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { openCgroup } from '../kit/cgroup.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { runVisitor, SITE_NAME, siteFile, untilAnswered } from '../lab/ingress/site.ts'
import { type Build, deployWithBuild, openRelease, TODAY } from '../lab/release-hosts.ts'
import { withLab } from '../lab/with-lab.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const PEER = 'Serfnode 1.9.4'
const CONNECTIONS = 32
const REQUESTS = 20_000

const deploy = async (build: Build, host: LabHost, signal: AbortSignal): Promise<void> => {
  await deployWithBuild(build, [host], siteFile([SITE_NAME]).services, signal)
  const root = await host.docker('exec', 'serfnode-host', 'serfnode', 'ingress', 'root')
  await host.write(ROOT_FILE, `${root}\n`)
  await untilAnswered(host, SITE_NAME, host.address)
}

/** In µs. */
const measureRequest = async (host: LabHost, requests: number): Promise<number> => {
  const cgroup = openCgroup(await host.docker('inspect', '-f', '{{.Id}}', PROXY_CONTAINER))
  const [before, target] = [cgroup.cpuMs(), { name: SITE_NAME, address: host.address }]
  await runVisitor(host, {
    type: 'load',
    rootFile: ROOT_FILE,
    target,
    connections: CONNECTIONS,
    requests,
  })
  return ((cgroup.cpuMs() - before) * 1000) / requests
}

/** In seconds. */
const measureOutage = async (host: LabHost): Promise<number> => {
  const flags = ['-o', '/dev/null', '-w', '%{time_total} %{http_code}']
  const { status, body } = await visit(`https://${SITE_NAME}/`, {
    from: host,
    at: host.address,
    flags,
  })
  if (status !== 503) throw new Error(`the answer of ${host.name} is ${status}`)
  return Number(body)
}

const measure = async (context: ScenarioContext, lab: Lab, old: Build): Promise<Figure[]> => {
  const hosts = [lab.host('h1'), lab.host('h2')] as const
  await Promise.all([
    deploy(TODAY, hosts[0], context.signal),
    deploy(old, hosts[1], context.signal),
  ])
  const measureBoth = async (runs: number, sample: (host: LabHost) => Promise<number>) => {
    const [samples, plain] = [[] as number[], { what: PEER, samples: [] as number[] }]
    for (let run = 0; run < runs; run++) {
      const [ours, theirs] = await Promise.all([sample(hosts[0]), sample(hosts[1])])
      samples.push(ours)
      plain.samples.push(theirs)
    }
    return { samples, plain }
  }
  context.note('requests')
  await measureBoth(1, (host) => measureRequest(host, 2_000))
  const cpu = await measureBoth(context.runs(9), (host) =>
    measureRequest(host, context.amount(REQUESTS, 5_000)),
  )
  context.note('outage')
  // Without its node, the host keeps sending connections to the replica.
  for (const host of hosts)
    await host.exec(['sh', '-ec', 'docker stop serfnode-host; docker kill shop-web-1'])
  return [
    ...withRatio(
      {
        name: 'CPU time of a request, beside 1.9.4',
        measured: `the CPU time of the proxy's cgroup for ${REQUESTS} GETs of 1 KB over ${CONNECTIONS} kept connections with TLS, to a route without further keys; compared: the same on a second host, at the same time`,
        unit: 'µs',
        ...cpu,
      },
      1,
    ),
    {
      name: 'the outage page, when the only replica is silent',
      measured:
        'from the start of a GET to its answer 503, while the router still has the dead replica',
      unit: 's',
      ...(await measureBoth(context.runs(3), measureOutage)),
      target: { of: 'max', atMost: 3 },
    },
  ]
}

/** Keys that a route does not use must cost it nothing. */
export const ingressRelease: Scenario = {
  name: 'ingress-release',
  title: 'the HTTPS proxy, beside that of 1.9.4',
  run: async (context) => {
    const old = await openRelease(context, '1.9.4')
    return withLab(context, 2, (lab) => measure(context, lab, old), [IMAGE, old.image])
  },
}
