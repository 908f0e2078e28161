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

/** Serfnode or Docker Swarm on the hosts of a lab. Both deploy the same Compose file. */
export type Orchestrator = {
  lab: Lab
  up(services: object): Promise<unknown>
  down(): Promise<unknown>
  /** Resolves when all hosts accept replicas. */
  untilReady(): Promise<unknown>
}

export const waitFor = (
  what: string,
  predicate: () => Promise<boolean>,
  signal: AbortSignal,
  everyMs = 500,
) =>
  until(what, async () => (await predicate()) || undefined, { signal, withinMs: 180_000, everyMs })

const composeFile = (services: object) => ({ version: '3.8', services })

export const setUpSerfnode = async (lab: Lab): Promise<Orchestrator> => {
  const first = lab.host('h1')
  const down = () => run(first, 'down', '-p', 'shop')
  await up(first, { services: { web: serving('ok') } })
  await joinHosts(first, lab.hosts.slice(1))
  await down()
  return {
    lab,
    down,
    up: (services) => up(first, composeFile(services)),
    untilReady: () => untilSettled(first, lab.hosts.length),
  }
}

export const setUpSwarm = async (lab: Lab, signal: AbortSignal): Promise<Orchestrator> => {
  const first = lab.host('h1')
  await first.docker('swarm', 'init', '--advertise-addr', first.address)
  const token = await first.docker('swarm', 'join-token', '-q', 'worker')
  for (const host of lab.hosts.slice(1))
    await host.docker('swarm', 'join', '--token', token, `${first.address}:2377`)
  const states = () => first.docker('node', 'ls', '--format', '{{.Status}}')
  return {
    lab,
    up: async (services) => {
      await first.write(SHOP_FILE, JSON.stringify(composeFile(services)))
      await first.docker('stack', 'deploy', '--resolve-image', 'never', '-c', SHOP_FILE, 'shop')
    },
    down: async () => {
      await first.exec(['sh', '-c', 'docker service ls -q | xargs docker service rm'])
      await waitFor(
        'all tasks have exited',
        async () => (await listAppContainers(lab.hosts)).length === 0,
        signal,
      )
    },
    untilReady: () =>
      waitFor('all are ready', async () => !/Down|Unknown/.test(await states()), signal),
  }
}

/** Lists the running containers of the app. */
export const listAppContainers = async (hosts: readonly LabHost[]) => {
  const outputs = await Promise.all(
    hosts.map((host) => host.docker('ps', '--format', '{{.ID}} {{.Names}}')),
  )
  return [...outputs.join('\n').matchAll(/^(\w+) shop[-_]([a-z]+\d?)[-.]/gm)].map(
    ([, id = '', service = '']) => ({ id, service }),
  )
}

/** When the last of the running containers started, by the engines' timestamps, in Unix ms. */
export const lastStartAt = async (hosts: readonly LabHost[]): Promise<number> => {
  const script = 'docker ps -q | xargs docker inspect -f {{.State.StartedAt}}'
  const times = await Promise.all(hosts.map((host) => host.exec(['sh', '-c', script])))
  return Math.max(...times.join('\n').split('\n').map(Date.parse))
}

export const untilRunning = (hosts: readonly LabHost[], count: number, signal: AbortSignal) =>
  waitFor(
    `${count} containers run`,
    async () => (await listAppContainers(hosts)).length === count,
    signal,
  )

export const service = (deploy: object = {}) => ({
  ...serving('ok'),
  deploy: { endpoint_mode: 'dnsrr', ...deploy },
})

/** A service pinned to one host. By default it only sleeps. */
export const pinned = (host: string, entrypoint = ['sleep', '1d']) => ({
  image: IMAGE,
  entrypoint,
  stop_signal: 'SIGKILL',
  tmpfs: ['/serfnode'],
  deploy: { endpoint_mode: 'dnsrr', placement: { constraints: [`node.hostname == ${host}`] } },
})

export const clientExec = async (host: LabHost) => {
  const client = (await listAppContainers([host])).find(
    (container) => container.service === 'client',
  )
  return (...line: string[]) => host.docker('exec', client?.id ?? '', ...line)
}

/** Prints the time at which every name has responded, or at which the timeout expired. */
const AWAIT_NAMES_SCRIPT = `
const [ms, ...names] = process.argv.slice(1), open = new Set(names), end = () => { console.log(Date.now()); process.exit() }
setTimeout(end, +ms)
setInterval(() => open.forEach((name) => require('http').get('http://' + name, { agent: false, signal: AbortSignal.timeout(1500) },
  () => { open.delete(name); if (!open.size) end() }).on('error', () => {})), 200)`

/** Waits until the client has had a response from every name, and returns the time in Unix ms. */
export const untilNamesRespond = async (
  host: LabHost,
  names: readonly string[],
  timeoutMs = 90_000,
): Promise<number> =>
  Number(await (await clientExec(host))('node', '-e', AWAIT_NAMES_SCRIPT, `${timeoutMs}`, ...names))

/** Powers off a host while a client on another host sends requests to `web`. */
export const killHost = async (
  lab: Lab,
  deadHost: string,
  clientHost: string,
  timeoutMs?: number,
) => {
  const client = await clientExec(lab.host(clientHost))
  const names = (await listAppContainers([lab.host(deadHost)])).map(
    (container) => container.service,
  )
  const file = `/tmp/over-${Date.now()}`
  const clientOutput = client('node', '-e', CLIENT, 'http://web', file, '3000')
  await pause(2_000)
  const diedAt = Date.now()
  await lab.kill(deadHost)
  const seconds =
    ((await untilNamesRespond(lab.host(clientHost), names, timeoutMs)) - diedAt) / 1000
  await client('touch', file)
  const timedRequests: TimedRequest[] = (await clientOutput)
    .split('\n')
    .map((line) => JSON.parse(line))
  return { seconds, timedRequests, diedAt }
}
