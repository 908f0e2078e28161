import { PROXY_PORTS } from '../../../src/network/ingress/proxy-command.ts'
import { PROXY_CONTAINER, ROOT_FILE } from '../../../test/support/ingress.ts'
import { openCgroup } from '../../kit/cgroup.ts'
import type { Figure } from '../../report/figure.ts'
import { median } from '../../report/stats.ts'
import { OTHER_PROXIES, startOtherProxies } from './other-proxies.ts'
import { runVisitor, SITE_NAME, type SiteLab, untilAnswered } from './site.ts'

const CONNECTIONS = 32
const REQUESTS = 20_000

export const measureRequests = async ({ context, first }: SiteLab): Promise<Figure[]> => {
  await startOtherProxies(first)
  const address = await first.docker(
    'inspect',
    '-f',
    '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}',
    PROXY_CONTAINER,
  )
  const measure = async (
    { container, port }: { container: string; port: number },
    requests: number,
  ) => {
    await untilAnswered(first, `${SITE_NAME}:${port}`, address)
    const cgroup = openCgroup(await first.docker('inspect', '-f', '{{.Id}}', container))
    const [before, target] = [cgroup.cpuMs(), { name: SITE_NAME, address, port }]
    await runVisitor(first, {
      type: 'load',
      rootFile: ROOT_FILE,
      target,
      connections: CONNECTIONS,
      requests,
    })
    return Math.round((requests * 1000) / (cgroup.cpuMs() - before))
  }
  const ours = { container: PROXY_CONTAINER, port: PROXY_PORTS.https, samples: [] as number[] }
  const others = OTHER_PROXIES.map((proxy) => ({ ...proxy, samples: [] as number[] }))
  for (const proxy of [ours, ...others]) await measure(proxy, 1_000)
  for (let run = 0; run < context.runs(3); run++)
    for (const proxy of [ours, ...others])
      proxy.samples.push(await measure(proxy, context.amount(REQUESTS, 5_000)))
  await first.docker('rm', '-fv', ...others.map(({ container }) => container))
  const best = Math.max(...others.map(({ samples }) => median(samples)))
  return [
    ...others.map(
      ({ title, samples }): Figure => ({
        name: `requests for a CPU-second, beside ${title}`,
        measured: `${REQUESTS} GETs of 1 KB over ${CONNECTIONS} kept connections with TLS and HTTP/1.1, divided by the CPU time of the proxy's cgroup; compared: with its default settings, in the same network namespace, with the same certificate, and through the same router`,
        unit: '',
        samples: ours.samples,
        plain: { what: title, samples },
      }),
    ),
    {
      name: 'CPU time of a request: ratio to the better of both',
      measured: 'the higher of their medians divided by each sample; 0.5 is twice the requests',
      unit: '×',
      samples: ours.samples.map((sample) => best / sample),
      target: { of: 'median', atMost: 0.5 },
    },
  ]
}
