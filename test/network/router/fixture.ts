// A real router on the test engine, with two networks and plain containers.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { connectDocker, type Docker } from '../../../src/drivers/docker/client.ts'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import { openRouter } from '../../../src/network/router/router.ts'
import type { RouterConfig, RouterNetwork } from '../../../src/network/router/router-config.ts'
import { docker, sweep, TEST_LABEL } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'

const PROBE = ['node', '/probe.mjs']

type NetworkName = 'uplink' | 'front' | 'back'

/** `id` names the containers, and `octet` makes the subnets differ from those of other files. */
export const openFixture = async (id: string, octet: number) => {
  const cluster = `sntest-${id}`
  const label = ['--label', `${TEST_LABEL}=${cluster}`]
  const named = (name: string): string => `${cluster}-${name}`
  const thirdOctet = { uplink: 0, front: 1, back: 2 }
  const at = (network: NetworkName, host: number): string =>
    `10.${octet}.${thirdOctet[network]}.${host}`
  const at6 = (host: number): string => `fd00:${octet}::${host}`
  const subnet = (network: NetworkName): string => `${at(network, 0)}/24`
  const subnet6 = `fd00:${octet}::/64`
  sweep(cluster)

  const createNetwork = (network: NetworkName, ...flags: string[]): Promise<string> =>
    docker('network', 'create', ...label, '--subnet', subnet(network), ...flags, named(network))
  await createNetwork('uplink')
  const front: RouterNetwork = {
    name: named('front'),
    dockerId: await createNetwork('front', '--ipv6', '--subnet', subnet6),
    subnet: subnet('front'),
    subnet6,
    address: { ipv4: at('front', 2), ipv6: at6(2) },
    transit: { ipv4: at('front', 3), ipv6: at6(3) },
    hostLocal: [at('front', 1), at('front', 2), at6(1), at6(2), `${at('front', 240)}/28`],
  }
  const back: RouterNetwork = {
    name: named('back'),
    dockerId: await createNetwork('back', '--internal'),
    subnet: subnet('back'),
    address: { ipv4: at('back', 2) },
    transit: { ipv4: at('back', 3) },
    hostLocal: [at('back', 1), at('back', 2)],
  }

  const real = connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: 60_000 })
  // The host's resolver is a container of the test.
  const engine: Docker = {
    ...real,
    createContainer: (name, body) =>
      real.createContainer(name, {
        ...body,
        HostConfig: { ...body.HostConfig, Dns: [at('uplink', 53)] },
      }),
  }

  /** Does what a node does, until `stop`. */
  const startNode = (docker: Docker = engine) => {
    const controller = new AbortController()
    const router = openRouter({
      docker,
      name: named('router'),
      image: IMAGE,
      uplink: {
        network: named('uplink'),
        address: at('uplink', 2),
        gateway: at('uplink', 1),
        subnet: subnet('uplink'),
        node: at('uplink', 10),
      },
      labels: { [TEST_LABEL]: cluster, 'io.serfnode.helper': 'router' },
      log: SILENT_LOG,
      signal: controller.signal,
      onChange: () => {},
    })
    const running = router.run()
    return {
      router,
      apply: async (parts: Partial<RouterConfig>): Promise<void> => {
        const config = { networks: [front, back], virtualAddresses: [], views: [], ...parts }
        router.apply(config)
        await eventually(() => {
          const { applied, problem } = router.status()
          assert.equal(problem, undefined)
          assert.deepEqual(applied, config)
        })
      },
      stop: async (): Promise<void> => {
        controller.abort()
        await running
      },
    }
  }

  const ask = async (name: string, ...args: (string | number)[]): Promise<unknown> =>
    JSON.parse(await inside(named(name), ...PROBE, ...args.map(String)))

  const run = (
    name: string,
    network: NetworkName,
    host: number,
    ...command: string[]
  ): Promise<string> =>
    docker(
      ...['run', '-d', '--name', named(name), ...label, '--label', 'io.serfnode.helper=test'],
      ...['--network', named(network), '--ip', at(network, host)],
      ...(network === 'front' ? ['--ip6', at6(host)] : []),
      ...['--cap-add', 'NET_ADMIN', '--device', '/dev/net/tun'],
      ...['--sysctl', 'net.ipv6.conf.all.disable_ipv6=0', '--tmpfs', '/serfnode'],
      ...['-v', `${join(import.meta.dirname, 'probe.mjs')}:/probe.mjs:ro`],
      ...['--entrypoint', 'env', IMAGE, ...command],
    )

  return {
    ...{ named, label, at, at6, front, back, engine, startNode, ask, run },
    /** Starts a container that listens on port 80. */
    serve: async (name: string, network: NetworkName, host: number): Promise<void> => {
      await run(name, network, host, ...PROBE, 'serve', name, at(network, host))
      await eventually(async () => assert.match(`${await ask(name, 'tcp', '127.0.0.1', 80)}`, / /))
    },
    /** Starts a client that keeps going. The returned function ends it, and has its result. */
    begin: async (name: string, ...args: (string | number)[]) => {
      const child = spawn('docker', ['exec', '-i', named(name), ...PROBE, ...args.map(String)])
      const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
      assert.equal((await lines.next()).value, '"open"')
      return async (): Promise<unknown> => {
        child.stdin.end('\n')
        return JSON.parse((await lines.next()).value)
      }
    },
    close: (): void => sweep(cluster),
  }
}

export type Fixture = Awaited<ReturnType<typeof openFixture>>
export type FixtureNode = ReturnType<Fixture['startNode']>
