import { pause } from '../../../src/lib/time.ts'
import { INGRESS_PROJECT } from '../../../src/spec/ingress/system-project.ts'
import type { LabHost } from '../../../test/support/lab/host.ts'
import { CHARGED_MEMORY, openCgroup } from '../../kit/cgroup.ts'
import type { Figure } from '../../report/figure.ts'
import type { SiteLab } from './site.ts'

const SETTLE_S = 45
const DOCKER_HELPERS = `for pid in $(pgrep 'containerd-shim|docker-proxy'); do grep RssAnon /proc/$pid/status; done; true`

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

const readHost = async (host: LabHost) => {
  const charged = async (prefix: string): Promise<number> => {
    const ids = await host.docker('ps', '-q', '--no-trunc', '--filter', `name=^/${prefix}`)
    return sum((ids.match(/\w+/g) ?? []).map((id) => openCgroup(id).memory().charged))
  }
  const kilobytes = (await host.exec(['sh', '-c', DOCKER_HELPERS])).match(/\d+/g) ?? []
  return {
    all: await charged('serfnode-'),
    proxy: await charged(INGRESS_PROJECT),
    docker: (sum(kilobytes.map(Number)) * 1024) / 1e6,
  }
}

export const measureMemory = async (
  { context, servers }: SiteLab,
  addRoute: () => Promise<void>,
): Promise<Figure[]> => {
  const readIdle = async () => {
    await pause(context.amount(SETTLE_S, 10) * 1000, context.signal)
    return Promise.all(servers.map(readHost))
  }
  const before = await readIdle()
  await addRoute()
  const after = await readIdle()
  const added = (part: keyof (typeof after)[number]) =>
    after.map((host, index) => host[part] - (before[index]?.[part] ?? 0))
  return [
    {
      name: 'memory that ingress adds to an idle host',
      measured: `${CHARGED_MEMORY}, summed over the node, the router and the proxy of each of three hosts: ${SETTLE_S} s after the first route, minus the same before it`,
      unit: 'MB',
      samples: added('all'),
      target: { of: 'median', atMost: 15 },
    },
    {
      name: 'of that, the proxy',
      measured: 'its container alone',
      unit: 'MB',
      samples: added('proxy'),
    },
    {
      name: "beside that, Docker's processes for the proxy",
      measured:
        'the growth of RssAnon of all `containerd-shim` and `docker-proxy`, which any container with two published ports causes',
      unit: 'MB',
      samples: added('docker'),
    },
    {
      name: 'memory of ingress without a route',
      measured: 'of its containers, before the first route',
      unit: 'MB',
      samples: before.map(({ proxy }) => proxy),
      target: { of: 'max', atMost: 0 },
    },
  ]
}
