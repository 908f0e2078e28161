// Each serving replica acknowledges a row at each tick. The service must serve every such row, unless
// its host was lost while it ran, and a user has accepted that by `max_loss` or by a command.
import assert from 'node:assert/strict'
import { parseCopyName } from '../../../src/spec/service/volume-copies.ts'
import type { SimulatedHost } from '../../scheduler/simulated-host.ts'
import type { Simulation } from '../../scheduler/simulation.ts'
import { listServedMounts, type SimulatedDisk } from './simulated-volumes.ts'

/** For gossip to find the other side, and for its records to arrive. */
const RECORDS_ARRIVE_MS = 2_500

export const createRowLedger = (sim: Simulation, diskOf: (id: string) => SimulatedDisk) => {
  /** By the name of a volume, or the replica of an anonymous one. */
  const acknowledged = new Map<string, bigint>()
  /** All rows that existed at each tick. */
  const history = new Map<number, bigint>()
  let nextRow = 1n
  /** Written within `maxLoss` before the host of their running service was lost. */
  let exposed = 0n
  /** A command has confirmed that they are in the standby copy. */
  let copied = 0n
  /** Their loss has happened, and was accepted. */
  let lost = 0n
  let splitUntil = 0

  const assertMayBothServe = (a: SimulatedHost, b: SimulatedHost, volume: string): void => {
    if ((ledger.maySplit || ledger.promotions > 0) && !sim.canReach(a, b))
      splitUntil = sim.time.now + RECORDS_ARRIVE_MS
    assert.ok(
      sim.time.now < splitUntil,
      `${a.id} and ${b.id} both serve ${volume} at ${sim.time.now}`,
    )
  }
  const assertAllKept = (): void => {
    let kept = 0n
    for (const { id, data } of sim.hosts)
      for (const name of data)
        if ((parseCopyName(name)?.role ?? 'superseded') === 'superseded')
          kept |= diskOf(id).get(name).rows
    for (const [volume, rows] of acknowledged)
      assert.ok(includesRows(kept, rows), `rows of ${volume} are in no volume at ${sim.time.now}`)
  }
  const exposeRows = (host: SimulatedHost): void => {
    const peers = sim.hosts.filter((other) => sim.canReach(host, other))
    if (ledger.maxLoss === 0 || ledger.isStopped || 2 * peers.length > sim.hosts.length) return
    const older = history.get(sim.time.now - ledger.maxLoss) ?? 0n
    for (const name of host.data)
      if (!parseCopyName(name)) exposed |= diskOf(host.id).get(name).rows & ~older
  }
  const assertServesAll = (host: SimulatedHost, key: string, served: bigint): void => {
    const missing = (acknowledged.get(key) ?? 0n) & ~served & ~lost
    const accepted = (ledger.mayLag || ledger.promotions > 0 ? missing : exposed) & ~copied
    assert.ok(
      missing === 0n || (served > 0n && includesRows(accepted, missing)),
      `${host.id} serves ${key} without its rows at ${sim.time.now}`,
    )
    lost |= missing
  }

  const ledger = {
    acknowledged,
    /** The `max_loss` that the user has accepted. */
    maxLoss: 0,
    /** A user has stopped the service, or taken it down. */
    isStopped: false,
    /** Those that a user has asked for since all was last settled, and that were not refused. */
    promotions: 0,
    /** Returns the function to call when a command has confirmed a copy of the present rows. */
    beginCopy: (): (() => void) => {
      const rows = nextRow - 1n
      return () => {
        // The other side of a partition may have promoted another copy.
        if (ledger.promotions === 0) copied |= rows
      }
    },
    /** A user has chosen older data, such as an archive. */
    mayLag: false,
    /** A user has replaced data whose host may only be cut off. */
    maySplit: false,
    tick: (): void => {
      const servers = new Map<string, SimulatedHost>()
      for (const host of sim.hosts)
        for (const { name, anonymous, replicaKey } of listServedMounts(host, sim.time.now)) {
          const [key, volume] = [anonymous ? replicaKey : name, diskOf(host.id).get(name)]
          const [other, rows] = [servers.get(key) ?? host, acknowledged.get(key) ?? 0n]
          if (other !== host) assertMayBothServe(other, host, key)
          servers.set(key, host)
          assertServesAll(host, key, volume.rows)
          volume.rows |= nextRow
          acknowledged.set(key, rows | nextRow)
          nextRow <<= 1n
        }
      history.set(sim.time.now, nextRow - 1n)
      sim.hosts.forEach(exposeRows)
      assertAllKept()
    },
  }
  return ledger
}

export const includesRows = (all: bigint, part: bigint): boolean => (all & part) === part
