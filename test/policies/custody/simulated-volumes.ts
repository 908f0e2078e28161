// The volumes of simulated hosts, and a driver whose steps take time and fail like the real ones.
import assert from 'node:assert/strict'
import type { SnapshotRequest, VolumeDriver } from '../../../src/policies/custody/volume-driver.ts'
import { VolumeCopyError } from '../../../src/runtime/volumes/copies/copy-volumes.ts'
import { locateSource } from '../../../src/scheduler/custody/handovers.ts'
import { PauseOverrunError } from '../../../src/spec/service/standby.ts'
import { copyName } from '../../../src/spec/service/volume-copies.ts'
import { isUp, type SimulatedHost } from '../../scheduler/simulated-host.ts'
import { listMounts } from '../../scheduler/simulated-mounts.ts'
import { isRunning } from '../../scheduler/simulated-run.ts'
import type { Simulation } from '../../scheduler/simulation.ts'

/** `rows` has a bit for each row. */
type SimulatedVolume = { rows: bigint; installedBy?: string; takenAt?: number }

export type SimulatedDisk = ReturnType<typeof createDisk>

export const createDisk = (host: SimulatedHost) => {
  const volumes = new Map<string, SimulatedVolume>()
  return {
    isFull: false,
    /** For a copy that is made together with others: how long it takes to hold the writers, and when they were. */
    holdDelayMs: 0,
    holds: [] as { from: number; until: number }[],
    lacksImages: false,
    /** Until when connections to this host are reset. */
    resetsUntil: 0,
    /** How long a copy has to pause the writers, and when it began to. */
    pauseMs: 0,
    pauses: [] as number[],
    /** By the hook `before`, until `after`. It outlasts a power cut. */
    isLocked: false,
    get: (name: string): SimulatedVolume => {
      if (!host.data.has(name)) throw new Error(`volume ${name} is gone from ${host.id}`)
      if (!volumes.has(name)) volumes.set(name, { rows: 0n })
      return volumes.get(name)!
    },
    put: (name: string, volume: SimulatedVolume): void => {
      volumes.set(name, volume)
      host.data.add(name)
      host.wakeAt = 0
    },
    remove: (name: string): void => {
      volumes.delete(name)
      host.data.delete(name)
      host.wakeAt = 0
    },
  }
}

export const listServedMounts = ({ containers }: SimulatedHost, now: number) =>
  listMounts(
    [...containers].filter(([, each]) =>
      each.run ? isRunning(each.run, now) : isUp(each, now) && each.spec.image !== 'job',
    ),
  )

type DriverOptions = {
  sim: Simulation
  host: SimulatedHost
  diskOf(id: string): SimulatedDisk
  /** Never resolves once the agent has died. */
  sleep(ms: number): Promise<void>
}

export const createSimulatedDriver = ({
  sim,
  host,
  diskOf,
  sleep,
}: DriverOptions): VolumeDriver => {
  const disk = diskOf(host.id)
  const writeTo = async (id: string, ms: number, signal?: AbortSignal): Promise<void> => {
    for (const end = sim.time.now + ms; sim.time.now < end; ) {
      await sleep(1)
      signal?.throwIfAborted()
      if (!sim.canReach(host, sim.host(id)))
        throw new VolumeCopyError(`${id} does not answer`, { retryable: true })
      if (id !== host.id && sim.time.now < diskOf(id).resetsUntil)
        throw new VolumeCopyError('connection reset', { retryable: true })
      if (diskOf(id).isFull) throw new Error(`no space left on ${id}`)
    }
  }
  const readStill = async (request: SnapshotRequest) => {
    const { volumes, method, whileStopped, rendezvous, hookJournal } = request
    let copies: [string, SimulatedVolume][] = []
    const read = async (): Promise<void> => {
      await writeTo(host.id, 200)
      copies = volumes.map((name) => [
        name,
        { rows: disk.get(name).rows, takenAt: host.table.now() },
      ])
    }
    const hold = async (): Promise<void> => {
      if (!rendezvous) return read()
      const from = sim.time.now
      await rendezvous.whileStill(read)
      disk.holds.push({ from, until: sim.time.now })
    }
    if (rendezvous) await rendezvous.beforeStill().then(() => sleep(disk.holdDelayMs))
    if (method.hook) {
      await hookJournal.open()
      disk.isLocked = true
    }
    if (method.consistency === 'pause' && listServedMounts(host, sim.time.now).length > 0) {
      disk.pauses.push(sim.time.now)
      if (disk.pauseMs > method.max_pause) throw new PauseOverrunError('longer than max_pause')
    }
    await (method.consistency === 'stop' ? whileStopped(hold) : hold())
    if (method.hook) {
      disk.isLocked = false
      hookJournal.close()
    }
    return copies
  }
  const findCopy: VolumeDriver['findCopy'] = async (series, volumes) => {
    await sleep(200)
    const names = volumes.map((name) => copyName(name, 'standby', series))
    return names.every((name) => host.data.has(name)) ? disk.get(names[0]!).takenAt : undefined
  }
  const setAside: VolumeDriver['setAside'] = async ({ id }, name) => {
    await writeTo(host.id, 300)
    if (!host.data.has(name)) return
    if (listServedMounts(host, sim.time.now).some((mount) => mount.name === name))
      throw new Error('a container uses the volume')
    // The real driver removes the containers at rest, and their host remembers how they have ended.
    for (const entry of host.containers)
      entry[1].mounts = listMounts([entry]).filter((mount) => mount.name !== name)
    disk.put(copyName(name, 'superseded', id), disk.get(name))
    disk.remove(name)
  }

  return {
    // Unlike the real one, the last pass does not look for writers, so that one shows as lost rows.
    openMove: async ({ id, volumes, to }, signal) => {
      await writeTo(to, 100, signal)
      for (const name of volumes) diskOf(to).put(copyName(name, 'incoming', id), { rows: 0n })
      await writeTo(to, 300, signal)
      const pass = async (): Promise<void> => {
        for (const name of volumes) {
          const { rows } = disk.get(name)
          await writeTo(to, 1_000, signal)
          diskOf(to).get(copyName(name, 'incoming', id)).rows = rows
        }
      }
      return { totalBytes: 1, pass, close: async () => {} }
    },
    sendCopy: async (request, signal) => {
      const { id, to, volumes } = request
      await writeTo(to, 100, signal)
      for (const name of volumes) disk.put(copyName(name, 'stage', id), { rows: 0n })
      const copies = await readStill(request)
      await writeTo(to, 500, signal)
      for (const [name, copy] of copies) diskOf(to).put(copyName(name, 'standby', id), copy)
      await sleep(100)
      return { takenAt: copies[0]![1].takenAt!, sentBytes: 1, pauseMs: 0 }
    },
    snapshot: async (request) => {
      for (const [name, copy] of await readStill(request))
        disk.put(copyName(name, 'export', request.id), copy)
    },
    copyFolder: async ({ id, volume }, { stopUsers }, signal) => {
      disk.put(copyName(volume, 'incoming', id), { rows: 0n })
      await writeTo(host.id, 1_000, signal)
      await stopUsers()
      await writeTo(host.id, 1_000, signal)
      return 'fingerprint'
    },
    runAfterHook: async () => {
      await sleep(100)
      assert.notEqual(listServedMounts(host, sim.time.now).length, 0, 'no container for the hook')
      disk.isLocked = false
    },
    findMissingImage: async (specs) => (disk.lacksImages ? specs[0]?.image : undefined),
    assertInstallable: async (_, copies) => void copies.map(disk.get),
    findCopy,
    claimCopy: findCopy,
    install: async (handover, name) => {
      const { id } = handover
      if (host.data.has(name) && disk.get(name).installedBy === id) return
      const { source, folder } = locateSource(handover, name)
      const { rows, takenAt } = disk.get(source)
      await setAside(handover, name)
      if (takenAt?.toString() !== folder) throw new Error(`the copy ${source} is gone`)
      await writeTo(host.id, 200)
      disk.put(name, { rows, installedBy: id })
      disk.remove(source)
      await sleep(100)
    },
    setAside,
    remove: async (name) => {
      await sleep(100)
      disk.remove(name)
    },
  }
}
