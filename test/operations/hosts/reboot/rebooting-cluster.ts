// Three hosts behind the actions of `host reboot`. Time passes only while the command waits.
import { Readable } from 'node:stream'
import { describeError } from '../../../../src/lib/errors.ts'
import { createScreen } from '../../../../src/lib/terminal/screen.ts'
import type { StreamingContext } from '../../../../src/operations/context.ts'
import type { RebootActions } from '../../../../src/operations/hosts/reboot/reboot-actions.ts'
import {
  cancelReboot,
  type RebootOptions,
  rebootHosts,
} from '../../../../src/operations/hosts/reboot/reboot-hosts.ts'
import { CAPABILITIES } from '../../../cli/stocked-cluster.ts'
import type { Watch } from '../../../support/failing-calls.ts'
import { placementWith, replica, transfer } from '../placements.ts'

/** What a host goes through after its reboot command, one phase in each round of a wait. */
const REBOOT = ['ordered', 'ordered', 'off', 'off', 'record-stale', 'unreported'] as const
const ROUNDS_OF_A_WAIT = 20

type Host = {
  boots: number
  phases: (typeof REBOOT)[number][]
  isDrained: boolean
  labels: Record<string, string>
  /** Changes to its view. */
  view?: object
}

type Replica = {
  host: string
  state: 'running' | 'starting' | 'stopped' | 'completed'
  /** The host of its standby copy. */
  copyOn?: string
  failover?: boolean
  /** It has writes that the copy lacks. */
  isAhead?: boolean
  view?: object
}

export const H1 = { hosts: ['h1'] }

export const refusing = (message: string) => () => Promise.reject(new Error(message))

const newHost = (): Host => ({ boots: 0, phases: [], isDrained: false, labels: { disk: 'ssd' } })

export const createRebootingCluster = (watch: Watch = (fake) => fake) => {
  const hosts = { h1: newHost(), h2: newHost(), h3: newHost() }
  const replicas: Record<string, Replica> = {
    db: { host: 'h1', state: 'running', copyOn: 'h2' },
    queue: { host: 'h1', state: 'running', copyOn: 'h2', failover: true },
    files: { host: 'h3', state: 'running' },
  }
  /** Changes to the whole view. */
  const view: Record<string, unknown> = {}
  /** The hosts that got the reboot command, in order. */
  const rebooted: string[] = []
  /** What must never happen. It is not thrown, since the command may catch that. */
  const harm: string[] = []
  const said = { out: '', err: '' }
  let interrupt: AbortController = new AbortController()

  const host = (id: string): Host => hosts[id as 'h1']
  const replicasOn = (id: string) => Object.entries(replicas).filter(([, each]) => each.host === id)
  const named = (name: string): Replica => replicas[name.replace(/^shop\/|\.1$/g, '')]!
  const reach = (id: string): Host => {
    if (host(id).phases[0] === 'off') throw new Error(`${id} does not answer`)
    return host(id)
  }
  const passTime = (): void => {
    for (const each of Object.values(hosts))
      if (each.phases.shift() === 'off' && each.phases[0] !== 'off') each.boots++
    for (const each of Object.values(replicas))
      if (each.state === 'starting') each.state = 'running'
  }
  const toView = (drainedId?: string) => {
    const isDrained = (id: string): boolean => id === drainedId || host(id).isDrained
    const hostViews = Object.entries(hosts).map(([id, { boots, phases, labels, view }]) => ({
      ...{ id, name: id, labels: { ...labels }, capabilities: CAPABILITIES },
      state: phases[0] === 'off' ? 'gone' : isDrained(id) ? 'drained' : 'up',
      member: `run ${phases[0] === 'record-stale' ? boots - 1 : boots}`,
      ...view,
    }))
    const replicaViews = Object.entries(replicas).map(([name, { host: id, state, view }]) =>
      replica(name, {
        ...{ host: id, ready: state === 'running' },
        ...(host(id).phases[0] !== 'unreported' && { status: { state, warnings: [] } }),
        ...(isDrained(id) && { stuck_code: 'held-by-data' }),
        ...view,
      }),
    )
    const standbys = Object.entries(replicas).flatMap(
      ([name, { host: from, copyOn: to, failover }]) =>
        to ? transfer({ from, to, failover, services: [`shop/${name}`], copy: {} }) : [],
    )
    return placementWith(
      { self: 'h3', hosts: hostViews, replicas: replicaViews, ...view },
      { standbys },
    )
  }
  const updateHost = async (id: string, update: { drained?: boolean; labels?: object }) => {
    host(id).isDrained = update.drained ?? host(id).isDrained
    const labels = Object.entries({ ...host(id).labels, ...update.labels })
    host(id).labels = Object.fromEntries(labels.filter(([, value]) => value !== ''))
  }

  const outside: Omit<RebootActions, 'poll'> = {
    awaitCluster: async () => toView(),
    readView: async () => toView(),
    simulateDrain: async (id) => ({ ...toView(id), index: '1' }),
    inspectHost: async (id) => ({
      boot: `boot ${reach(id).boots}`,
      member: `run ${host(id).boots}`,
    }),
    isOwnMachine: async () => false,
    requireRebootable: async (id) => void reach(id),
    updateHost,
    drain: updateHost,
    rebalance: async () => {},
    moveService: async ({ service, from, to }) =>
      void Object.assign(named(service), { host: to, copyOn: from }),
    copyVolumes: async (id) => {
      for (const [, each] of replicasOn(id)) each.isAhead = each.state !== 'stopped'
    },
    stopReplicas: async (_, names) => {
      for (const name of names) Object.assign(named(name), { state: 'stopped', isAhead: true })
    },
    startReplicas: async (id, names) => {
      if (reach(id).phases.length > 0 && !host(id).phases.includes('off'))
        harm.push(`${names} was started before ${id} had reported`)
      for (const name of names) named(name).state = 'starting'
    },
    sendReboot: async (id) => {
      if (!reach(id).isDrained) harm.push(`${id} went down without a drain`)
      for (const [name, { state, copyOn, isAhead }] of replicasOn(id)) {
        if (state === 'running' || state === 'starting') harm.push(`${name} went down with ${id}`)
        if (copyOn && isAhead) harm.push(`${name} had no last copy`)
      }
      for (const other of toView().hosts)
        if (other.id !== id && (host(other.id).phases.length > 1 || other.state === 'gone'))
          harm.push(`${id} went down while ${other.id} was away`)
      rebooted.push(id)
      host(id).phases = [...REBOOT]
    },
  }
  const poll: RebootActions['poll'] = async (isOver) => {
    for (let round = 0; round < ROUNDS_OF_A_WAIT && !interrupt.signal.aborted; round++) {
      if (await isOver()) return true
      passTime()
    }
    return false
  }
  const actions: RebootActions = { ...watch(outside), poll }

  const newContext = (): StreamingContext => {
    interrupt = new AbortController()
    const screen = (name: 'out' | 'err') => {
      said[name] = ''
      const write = (text: string): void => {
        said[name] += text
      }
      return createScreen({ isTTY: false, write } as never, {})
    }
    const { signal } = interrupt
    return {
      engine: {},
      stdin: Readable.from([]),
      out: screen('out'),
      err: screen('err'),
      signal,
    } as never
  }
  const settings = { command: 'stand-in', timeout: 600_000 }
  const reboot = (options: Partial<RebootOptions> = {}) =>
    rebootHosts({ ...settings, hosts: [], yes: true, ...options }, newContext(), actions)

  /** Does `event` after the next call of that action. */
  const after = (name: keyof typeof outside, event: () => void): void => {
    const original = actions[name] as (...args: unknown[]) => Promise<unknown>
    const once = async (...args: unknown[]) => {
      Object.assign(actions, { [name]: original })
      const answer = await original(...args)
      event()
      return answer
    }
    Object.assign(actions, { [name]: once })
  }

  return {
    ...{ hosts, replicas, view, actions, rebooted, harm, said, reboot, after, passTime },
    cancel: () => cancelReboot(settings, newContext(), actions),
    /** Resolves to the message with which the command has failed. */
    failure: (options?: Partial<RebootOptions>) => reboot(options).then(() => '', describeError),
    /** A command for h1 that gets Ctrl-C just after that action. */
    interruptAfter: async (name: keyof typeof outside): Promise<void> => {
      after(name, () => {
        interrupt.abort()
        throw interrupt.signal.reason
      })
      await reboot({ hosts: ['h1'] }).catch(() => {})
    },
    /** The drains, stops and labels of progress that remain. */
    leftovers: (): string[] => [
      ...Object.entries(hosts).flatMap(([id, { isDrained, labels }]) => [
        ...(isDrained ? [`${id} is drained`] : []),
        ...Object.keys(labels).flatMap((key) =>
          /reboot\.(?!until)/.test(key) ? `${id} ${key.slice(19)}` : [],
        ),
      ]),
      ...Object.keys(replicas).flatMap((name) =>
        named(name).state === 'stopped' ? `${name} is stopped` : [],
      ),
    ],
  }
}
