// The real custodian on simulated hosts, whose tables lose in a crash what was not saved.

import assert from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import type { TableEntry } from '../../../src/cluster/store/entry.ts'
import { createLog } from '../../../src/lib/log.ts'
import { memoizeByKey } from '../../../src/lib/memoize.ts'
import { createCustodian } from '../../../src/policies/custody/custodian.ts'
import { EMPTY_CUSTODY, isUnfinished } from '../../../src/scheduler/custody/records.ts'
import { listCurrentSeries } from '../../../src/scheduler/custody/standby-series.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { getRecord } from '../../../src/scheduler/records/define-record.ts'
import { custodyCodec } from '../../../src/scheduler/records/kinds.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { DEFAULT_CONSISTENCY, type StandbyPolicy } from '../../../src/spec/service/standby.ts'
import { copyName, parseCopyName, toTransferId } from '../../../src/spec/service/volume-copies.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import type { SimulatedHost } from '../../scheduler/simulated-host.ts'
import { createSimulation, type Simulation, TICK_MS } from '../../scheduler/simulation.ts'
import { createRowLedger } from './row-ledger.ts'
import { createDisk, createSimulatedDriver, type SimulatedDisk } from './simulated-volumes.ts'

const SAVE_INTERVAL_MS = 5_000
export const FAILOVER = { after: 120_000, max_loss: 60_000 }

export const withData = (
  volumes = ['data'],
  changes: Partial<ServiceSpec> = {},
  placement: Partial<ServiceSpec['placement']> = {},
): ServiceSpec =>
  spec({
    in_place: true,
    placement: { ...DEFAULT_PLACEMENT, has_data: true, volumes, ...placement },
    ...changes,
  })

export const withStandby = (
  policy: Partial<StandbyPolicy> = {},
  volumes = ['data'],
): ServiceSpec => ({
  ...withData(volumes),
  standby: { ...DEFAULT_CONSISTENCY, every: 20_000, max_age: 60_000, host: 'h2', ...policy },
})

const createAgents = (sim: Simulation, diskOf: (id: string) => SimulatedDisk) => {
  const saved = new Map<string, TableEntry[]>()
  const logs = new Map(sim.hosts.map(({ id }) => [id, [] as string[]]))
  const timers = new Set<{ at: number; fire(): void }>()
  const agentOf = memoizeByKey((table: SimulatedHost['table'], host: SimulatedHost) => {
    const sleep = (ms: number) =>
      new Promise<void>((resolve) => {
        timers.add({
          at: sim.time.now + ms,
          fire: () => host.isOn && host.table === table && resolve(),
        })
      })
    const save = async (): Promise<void> => {
      await sleep(300)
      if (diskOf(host.id).isFull) throw new Error('no space left for the table')
      saved.set(host.id, table.all())
    }
    return createCustodian({
      self: host.id,
      table: { ...table, save },
      driver: createSimulatedDriver({ sim, host, diskOf, sleep }),
      local: () => host.local,
      now: () => sim.time.now,
      wake: () => {
        host.wakeAt = 0
      },
      log: createLog('info', { readable: false, write: (line) => logs.get(host.id)?.push(line) }),
      signal: new AbortController().signal,
    })
  })
  const custodianOf = (host: SimulatedHost) => agentOf(host.table, host)
  for (const host of sim.hosts) {
    host.applyPolicies = (view) => custodianOf(host).update(view)
    host.wakeAt = 0
  }
  const tick = (): void => {
    for (const timer of timers) if (timer.at <= sim.time.now && timers.delete(timer)) timer.fire()
    if (sim.time.now % SAVE_INTERVAL_MS !== 0) return
    for (const { id, isOn, table } of sim.hosts)
      if (isOn && !diskOf(id).isFull) saved.set(id, table.all())
  }
  return { saved, logs, custodianOf, tick }
}

export type CustodySimulation = Awaited<ReturnType<typeof simulateCustody>>

/** Resolves once the services run on h1, and have their first standby copy. */
export const simulateCustody = async (
  services: Record<string, ServiceSpec>,
  { hosts = 3, seed = 1 } = {},
) => {
  const sim = createSimulation(hosts, seed)
  const disks = new Map(sim.hosts.map((host) => [host.id, createDisk(host)]))
  const disk = (id: string): SimulatedDisk => disks.get(id)!
  const [agents, ledger] = [createAgents(sim, disk), createRowLedger(sim, disk)]

  const run = async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= TICK_MS) {
      sim.run(TICK_MS)
      ledger.tick()
      agents.tick()
      await setImmediate()
    }
  }
  const record = (id: string) => getRecord(sim.host(id).table, custodyCodec, id) ?? EMPTY_CUSTODY
  const describeHosts = (): string =>
    sim.hosts
      .map(({ id, data, view }) => {
        const { moves, errors } = record(id)
        return JSON.stringify([
          id,
          [...data],
          moves.at(-1),
          errors,
          view?.slots.map(({ blocked }) => blocked),
        ])
      })
      .join('\n')
  const until = async (condition: () => unknown, ms = 60_000): Promise<void> => {
    for (const end = sim.time.now + ms; !condition(); await run(TICK_MS))
      if (sim.time.now >= end) assert.fail(`never ${condition}:\n${describeHosts()}`)
  }
  const ask = <Result>(
    id: string,
    request: (custodian: ReturnType<typeof createCustodian>, view: ClusterView) => Result,
  ): Result => {
    const host = sim.host(id)
    host.wakeAt = 0
    return request(agents.custodianOf(host), host.view!)
  }
  const boot = (id: string): void => sim.host(id).boot(agents.saved.get(id))
  const listUnsteadyRecords = async (): Promise<string[]> => {
    // Standby copies go on.
    const read = () =>
      sim.hosts
        .flatMap(({ table }) => table.all())
        .map(({ key, value, epoch }) =>
          key.startsWith(custodyCodec.prefix) && JSON.stringify(value).includes('"copy"')
            ? JSON.stringify([key, value], (name, each) =>
                name === 'copy' || name === 'error' ? undefined : each,
              )
            : `${key} ${epoch}`,
        )
    const before = new Set(read())
    await run(10_000)
    return read().filter((each) => !before.has(each))
  }
  /** The hosts that have a volume with that role, or else the volume itself. */
  const having = (role?: string, volume = 'data'): string[] =>
    sim.hosts.flatMap(({ id, data }) =>
      [...data].flatMap((name) =>
        name.split('.')[0] === volume && parseCopyName(name)?.role === role ? id : [],
      ),
    )

  await run(1_000)
  sim.up('h1', services)
  ledger.maxLoss = services['db']?.standby?.failover?.max_loss ?? 0
  await run(11_000)
  return {
    ...sim,
    run,
    until,
    ask,
    boot,
    disk,
    ledger,
    record,
    having,
    logOf: (id: string): string[] => agents.logs.get(id)!.map((line) => JSON.parse(line).msg),
    rows: (id: string, volume = 'data'): bigint => disk(id).get(volume).rows,
    lastMove: (id = 'h1') => record(id).moves.at(-1),
    servesOn: (id: string, ms?: number) => until(() => `${sim.where('db')}` === id, ms),
    move: (from: string, to?: string, service = 'db'): string =>
      ask(from, (custodian, view) => custodian.move(view, `shop/${service}`, to)),
    /** Resolves to the reason if it is refused. */
    promote: (id: string): Promise<string | undefined> => {
      ledger.promotions++
      const refuse = (error: unknown): string => {
        ledger.promotions--
        return String(error)
      }
      return ask(id, (custodian, view) => {
        const series = listCurrentSeries(view.state).findLast(({ to, copy }) => to === id && copy)
        return custodian.promote(view, { id: series?.id ?? '' }).then(() => undefined, refuse)
      })
    },
    /** Resolves to the reason if it is refused. */
    importOn: (id: string, rows: bigint, volume = 'data'): Promise<string | undefined> => {
      const transfer = toTransferId(sim.host(id).table.now(), 'abcd')
      ledger.mayLag = true
      disk(id).put(copyName(volume, 'incoming', transfer), { rows })
      const request = { id: transfer, volumes: [{ name: volume }] }
      return ask(id, ({ importSet }, view) =>
        importSet(view, request).then(() => undefined, String),
      )
    },
    removeHost: (id: string, on: string): void =>
      sim.on(on, (table, view) => updateHostSpec(table, view, id, { forget: true })),
    /** Returns the function that ends it. */
    inject: (fault: Fault, id: string): (() => void) => {
      const host = sim.host(id)
      const { member, members } = host
      if (fault === 'power cut') host.kill()
      if (fault === 'partition') sim.partition({ side: [id] })
      if (fault === 'full disk') disk(id).isFull = true
      if (fault === 'reset of connections') disk(id).resetsUntil = sim.time.now + 500
      if (fault === 'restart of the agent' && host.isOn) {
        boot(id)
        Object.assign(host, { member, members })
      }
      return () => {
        if (fault === 'power cut' && !host.isOn) boot(id)
        if (fault === 'partition') sim.partition({ side: [] })
        if (fault === 'full disk') disk(id).isFull = false
      }
    },
    /** Waits until exactly one copy serves and the records rest, and resolves to its host. */
    settle: async (): Promise<string> => {
      const isSettled = (): boolean =>
        sim.where('db').length === 1 &&
        `${having()}` === `${sim.where('db')}` &&
        sim.hosts.every(({ id }) => !record(id).moves.some(isUnfinished))
      await run(5_000)
      await until(isSettled, 330_000)
      // A step that has failed is repeated after up to five minutes.
      for (const end = sim.time.now + 330_000; ; ) {
        const unsteady = await listUnsteadyRecords()
        if (unsteady.length === 0 && isSettled()) break
        assert.ok(sim.time.now < end, `no rest: ${unsteady}\n${describeHosts()}`)
      }
      Object.assign(ledger, { promotions: 0, mayLag: false, maySplit: false })
      return sim.where('db')[0]!
    },
  }
}

export const FAULTS = [
  'power cut',
  'partition',
  'full disk',
  'restart of the agent',
  'reset of connections',
] as const

type Fault = (typeof FAULTS)[number]
