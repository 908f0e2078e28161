import { peersToFollow } from '../../src/cluster/store/replication.ts'
import type { Table } from '../../src/cluster/store/table.ts'
import { applyProject } from '../../src/scheduler/desired-state.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { pollThroughFilters } from './simulated-filter.ts'
import { createSimulatedHost, isUp, type SimulatedHost } from './simulated-host.ts'

export const TICK_MS = 100

/**
 * A seeded simulation of the hosts `h1`, `h2`, ... They detect a failure after 5 to 7 s and a return
 * within 1.3 s. One message in ten is lost, and one in ten arrives a second time, seconds later.
 */
export const createSimulation = (count: number, seed = 1) => {
  let state = seed * 7_919
  const random = (): number => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
  const time = { now: 0 }
  const starts: string[] = []
  /** Each start as `shop/web/1 VERSION`. The version of a job's container is the id of its run. */
  const startedVersions: string[] = []
  const hosts = Array.from({ length: count }, (_, index) =>
    createSimulatedHost(`h${index + 1}`, time, (key, version) => {
      starts.push(`${key} h${index + 1}`)
      startedVersions.push(`${key} ${version}`)
    }),
  )
  const byId = new Map(hosts.map((simulated) => [simulated.id, simulated]))
  const host = (id: string): SimulatedHost => byId.get(id)!
  let partition: { side: readonly string[]; isOneWay?: boolean; between?: readonly string[] } = {
    side: [],
  }
  const isAlive = (a: SimulatedHost, b: SimulatedHost): boolean =>
    a.isOn && b.isOn && partition.side.includes(a.id) === partition.side.includes(b.id)
  const canReceive = (to: SimulatedHost, from: SimulatedHost): boolean =>
    (isAlive(to, from) ||
      (partition.isOneWay === true && from.isOn && to.isOn && partition.side.includes(to.id))) &&
    !(partition.between?.includes(to.id) && partition.between.includes(from.id))

  const statusChangesAt = new Map<string, number>()
  const gossip = (observer: SimulatedHost): void => {
    const updateStatus = (id: string, subject: SimulatedHost): void => {
      const status = subject.member === id && isAlive(observer, subject) ? 'alive' : 'failed'
      const key = `${observer.member} ${id}`
      if (status === (observer.members.get(id)?.status ?? 'failed'))
        return void statusChangesAt.delete(key)
      const at =
        statusChangesAt.get(key) ??
        time.now + (status === 'alive' ? 300 + 1_000 * random() : 5_000 + 2_000 * random())
      statusChangesAt.set(key, at)
      if (time.now < at) return
      statusChangesAt.delete(key)
      observer.members.set(id, { id, status, host: subject.id })
      observer.wakeAt = 0
    }
    for (const { id, status, host: hostId = '' } of observer.members.values()) {
      if (status === 'alive' && host(hostId).member !== id) updateStatus(id, host(hostId))
    }
    for (const other of hosts) if (other !== observer) updateStatus(other.member, other)
  }

  const indexes = new Map<string, string>()
  const inFlight = new Set<string>()
  let messages: { at: number; arrive(): void }[] = []
  const timed = (simulated: SimulatedHost, task: () => void): void => {
    const startedAt = performance.now()
    task()
    simulated.busyMs += performance.now() - startedAt
  }
  const sync = (to: SimulatedHost): void => {
    const alive = [...to.members.values()].flatMap(({ status, host = '' }) =>
      status === 'alive' ? host : [],
    )
    for (const from of peersToFollow(to.id, alive).map(host)) {
      const key = `${to.agent} ${from.agent}`
      if (inFlight.has(key) || indexes.get(key) === from.table.index() || !canReceive(to, from))
        continue
      const response = pollThroughFilters(to, from, indexes.get(key))
      if (!response) continue
      const { index, records } = response
      const { table } = to
      inFlight.add(key)
      const arrive = (): void => {
        inFlight.delete(key)
        if (random() < 0.1 || !canReceive(to, from)) return
        timed(to, () => table.merge(records))
        if (!indexes.has(key)) to.wakeAt = 0
        indexes.set(key, index)
        if (random() < 0.1)
          messages.push({ at: time.now + 5_000 * random(), arrive: () => table.merge(records) })
      }
      messages.push({ at: time.now + 200 * random(), arrive })
    }
  }

  const run = (ms: number, atEachTick = () => {}): void => {
    for (const until = time.now + ms; time.now < until; atEachTick()) {
      time.now += TICK_MS
      const due = messages.filter(({ at }) => at <= time.now)
      messages = messages.filter(({ at }) => at > time.now)
      for (const { arrive } of due) arrive()
      for (const simulated of hosts.filter(({ isOn }) => isOn)) {
        gossip(simulated)
        timed(simulated, simulated.step)
        sync(simulated)
      }
    }
  }
  const on = (id: string, write: (table: Table, view: ClusterView) => void): void => {
    write(host(id).table, host(id).view!)
    host(id).step()
  }

  run(3_000)
  return {
    hosts,
    host,
    canReach: isAlive,
    random,
    time,
    starts,
    startedVersions,
    run,
    on,
    /** `side`: the hosts that are split off. `between`: two hosts that reach each other only through others. */
    partition: (next: typeof partition): void => {
      partition = next
    },
    up: (id: string, services: Record<string, ServiceSpec>, project = 'shop'): void =>
      on(id, (table, view) => applyProject(table, view, project, { services })),
    /** The hosts on which a replica such as `web/1`, or any replica of a service, is ready. */
    where: (name: string): string[] =>
      hosts.flatMap(({ id, containers }) =>
        [...containers].flatMap(([key, container]) =>
          `${key}/`.startsWith(`shop/${name}/`) && isUp(container, time.now) ? id : [],
        ),
      ),
  }
}

export type Simulation = ReturnType<typeof createSimulation>
