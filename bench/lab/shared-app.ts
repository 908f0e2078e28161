import { pause } from '../../src/lib/time.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import {
  CLIENT,
  joinHosts,
  run,
  SHOP_FILE,
  serving,
  type TimedRequest,
  untilSettled,
  up,
} from '../../test/support/lab/shop.ts'
import { until } from '../kit/until.ts'

/** Serfnode or Docker Swarm on the hosts of a lab. Both get the same file. */
export type Runner = {
  lab: Lab
  up(services: object): Promise<unknown>
  down(): Promise<unknown>
  /** Resolves when all hosts take replicas. */
  whole(): Promise<unknown>
}

export const waitFor = (
  what: string,
  is: () => Promise<boolean>,
  signal: AbortSignal,
  everyMs = 500,
) => until(what, async () => (await is()) || undefined, { signal, withinMs: 180_000, everyMs })

const fileOf = (services: object) => ({ version: '3.8', services })

export const withSerfnode = async (lab: Lab): Promise<Runner> => {
  const first = lab.host('h1')
  const down = () => run(first, 'down', '-p', 'shop')
  await up(first, { services: { web: serving('ok') } })
  await joinHosts(first, lab.hosts.slice(1))
  await down()
  return {
    lab,
    down,
    up: (services) => up(first, fileOf(services)),
    whole: () => untilSettled(first, lab.hosts.length),
  }
}

export const withSwarm = async (lab: Lab, signal: AbortSignal): Promise<Runner> => {
  const first = lab.host('h1')
  await first.docker('swarm', 'init', '--advertise-addr', first.address)
  const token = await first.docker('swarm', 'join-token', '-q', 'worker')
  for (const host of lab.hosts.slice(1))
    await host.docker('swarm', 'join', '--token', token, `${first.address}:2377`)
  const states = () => first.docker('node', 'ls', '--format', '{{.Status}}')
  return {
    lab,
    up: async (services) => {
      await first.write(SHOP_FILE, JSON.stringify(fileOf(services)))
      await first.docker('stack', 'deploy', '--resolve-image', 'never', '-c', SHOP_FILE, 'shop')
    },
    down: async () => {
      await first.exec(['sh', '-c', 'docker service ls -q | xargs docker service rm'])
      await waitFor(
        'all tasks end',
        async () => (await containersOn(lab.hosts)).length === 0,
        signal,
      )
    },
    whole: () => waitFor('all are ready', async () => !/Down|Unknown/.test(await states()), signal),
  }
}

/** The containers of the app that run. */
export const containersOn = async (hosts: readonly LabHost[]) => {
  const found = await Promise.all(
    hosts.map((host) => host.docker('ps', '--format', '{{.ID}} {{.Names}}')),
  )
  return [...found.join('\n').matchAll(/^(\w+) shop[-_]([a-z]+\d?)[-.]/gm)].map(
    ([, id = '', service = '']) => ({ id, service }),
  )
}

export const service = (deploy: object = {}) => ({
  ...serving('ok'),
  deploy: { endpoint_mode: 'dnsrr', ...deploy },
})

/** A program on one host; without arguments it only waits. */
export const pinned = (host: string, entrypoint = ['sleep', '1d']) => ({
  image: IMAGE,
  entrypoint,
  stop_signal: 'SIGKILL',
  tmpfs: ['/serfnode'],
  deploy: { endpoint_mode: 'dnsrr', placement: { constraints: [`node.hostname == ${host}`] } },
})

export const inClient = async (host: LabHost) => {
  const client = (await containersOn([host])).find((one) => one.service === 'client')
  return (...line: string[]) => host.docker('exec', client?.id ?? '', ...line)
}

/** Prints the time at which each of the names has answered, or the end of its patience. */
const EVERY_NAME = `
const [ms, ...names] = process.argv.slice(1), open = new Set(names), end = () => { console.log(Date.now()); process.exit() }
setTimeout(end, +ms)
setInterval(() => open.forEach((name) => require('http').get('http://' + name, { agent: false, signal: AbortSignal.timeout(1500) },
  () => { open.delete(name); if (!open.size) end() }).on('error', () => {})), 200)`

/** Unix ms at which the client has had an answer from each name. */
export const everyName = async (
  host: LabHost,
  names: readonly string[],
  patienceMs = 90_000,
): Promise<number> =>
  Number(await (await inClient(host))('node', '-e', EVERY_NAME, `${patienceMs}`, ...names))

/** Cuts the power of a host, while a client on another one asks `web`. */
export const killHost = async (lab: Lab, dead: string, on: string, patienceMs?: number) => {
  const client = await inClient(lab.host(on))
  const names = (await containersOn([lab.host(dead)])).map((one) => one.service)
  const file = `/tmp/over-${Date.now()}`
  const asking = client('node', '-e', CLIENT, 'http://web', file, '3000')
  await pause(2_000)
  const diedAt = Date.now()
  await lab.kill(dead)
  const seconds = ((await everyName(lab.host(on), names, patienceMs)) - diedAt) / 1000
  await client('touch', file)
  const asked: TimedRequest[] = (await asking).split('\n').map((line) => JSON.parse(line))
  return { seconds, asked, diedAt }
}
