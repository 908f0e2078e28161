import { peersToFollow } from '../../src/cluster/store/replication.ts'
import type { Table } from '../../src/cluster/store/table.ts'
import { applyProject } from '../../src/scheduler/desired-state.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { createSimulatedHost, isUp, type SimulatedHost } from './simulated-host.ts'

export const TICK_MS = 100

/**
 * Hosts `h1`, `h2`, ... that find a death after 5 to 7 s and a return after up to 1.3 s. Of their messages one in
 * ten is lost, and one in ten comes a second time, seconds later.
 */
export const createSimulation = (count: number, seed = 1) => {
  let state = seed * 7_919
  const random = (): number => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
  const time = { now: 0 }
  const starts: string[] = []
  const hosts = Array.from({ length: count }, (_, at) =>
    createSimulatedHost(`h${at + 1}`, time, (key) => starts.push(`${key} h${at + 1}`)),
  )
  const byId = new Map(hosts.map((one) => [one.id, one]))
  const host = (id: string): SimulatedHost => byId.get(id)!
  let cut: { side: readonly string[]; isOneWay?: boolean; between?: readonly string[] } = {
    side: [],
  }
  const isAlive = (a: SimulatedHost, b: SimulatedHost): boolean =>
    a.isOn && b.isOn && cut.side.includes(a.id) === cut.side.includes(b.id)
  const hears = (to: SimulatedHost, from: SimulatedHost): boolean =>
    (isAlive(to, from) ||
      (cut.isOneWay === true && from.isOn && to.isOn && cut.side.includes(to.id))) &&
    !(cut.between?.includes(to.id) && cut.between.includes(from.id))

  const flips = new Map<string, number>()
  const gossip = (one: SimulatedHost): void => {
    const look = (id: string, of: SimulatedHost): void => {
      const status = of.member === id && isAlive(one, of) ? 'alive' : 'failed'
      const key = `${one.member} ${id}`
      if (status === (one.members.get(id)?.status ?? 'failed')) return void flips.delete(key)
      const at =
        flips.get(key) ??
        time.now + (status === 'alive' ? 300 + 1_000 * random() : 5_000 + 2_000 * random())
      flips.set(key, at)
      if (time.now < at) return
      flips.delete(key)
      one.members.set(id, { id, status, host: of.id })
      one.wakeAt = 0
    }
    for (const { id, status, host: of = '' } of one.members.values()) {
      if (status === 'alive' && host(of).member !== id) look(id, host(of))
    }
    for (const other of hosts) if (other !== one) look(other.member, other)
  }

  const indexes = new Map<string, string>()
  const asking = new Set<string>()
  let wire: { at: number; arrive(): void }[] = []
  const busy = (one: SimulatedHost, work: () => void): void => {
    const began = performance.now()
    work()
    one.busyMs += performance.now() - began
  }
  const sync = (to: SimulatedHost): void => {
    const alive = [...to.members.values()].flatMap(({ status, host = '' }) =>
      status === 'alive' ? host : [],
    )
    for (const from of peersToFollow(to.id, alive).map(host)) {
      const key = `${to.member} ${from.member}`
      if (asking.has(key) || indexes.get(key) === from.table.index() || !hears(to, from)) continue
      const { index, records } = from.table.since(indexes.get(key))
      const { table } = to
      asking.add(key)
      const arrive = (): void => {
        asking.delete(key)
        if (random() < 0.1 || !hears(to, from)) return
        busy(to, () => table.merge(records))
        if (!indexes.has(key)) to.wakeAt = 0
        indexes.set(key, index)
        if (random() < 0.1)
          wire.push({ at: time.now + 5_000 * random(), arrive: () => table.merge(records) })
      }
      wire.push({ at: time.now + 200 * random(), arrive })
    }
  }

  const run = (ms: number, atEachTick = () => {}): void => {
    for (const until = time.now + ms; time.now < until; atEachTick()) {
      time.now += TICK_MS
      const due = wire.filter(({ at }) => at <= time.now)
      wire = wire.filter(({ at }) => at > time.now)
      for (const { arrive } of due) arrive()
      for (const one of hosts.filter(({ isOn }) => isOn)) {
        gossip(one)
        busy(one, one.step)
        sync(one)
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
    random,
    time,
    starts,
    run,
    on,
    /** `between`: two hosts that reach each other only through others. */
    cut: (how: typeof cut): void => {
      cut = how
    },
    up: (id: string, services: Record<string, ServiceSpec>): void =>
      on(id, (table, view) => applyProject(table, view, 'shop', { services })),
    /** The hosts on which a replica such as `web/1` is ready, or those of a service. */
    where: (name: string): string[] =>
      hosts.flatMap(({ id, containers }) =>
        [...containers].flatMap(([key, one]) =>
          `${key}/`.startsWith(`shop/${name}/`) && isUp(one, time.now) ? id : [],
        ),
      ),
  }
}

export type Simulation = ReturnType<typeof createSimulation>
