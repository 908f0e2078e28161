// Each serving replica acknowledges a row at each tick. This checks what must always hold for them.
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
  let nextRow = 1n
  let splitUntil = 0

  const assertMayBothServe = (a: SimulatedHost, b: SimulatedHost, volume: string): void => {
    if (ledger.maySplit && !sim.canReach(a, b)) splitUntil = sim.time.now + RECORDS_ARRIVE_MS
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

  const ledger = {
    acknowledged,
    /** A copy or an archive may serve. */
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
          const isComplete = ledger.mayLag
            ? volume.rows > 0n || rows === 0n
            : includesRows(volume.rows, rows)
          assert.ok(isComplete, `${host.id} serves ${key} without its rows at ${sim.time.now}`)
          volume.rows |= nextRow
          acknowledged.set(key, rows | nextRow)
          nextRow <<= 1n
        }
      assertAllKept()
    },
  }
  return ledger
}

export const includesRows = (all: bigint, part: bigint): boolean => (all & part) === part
