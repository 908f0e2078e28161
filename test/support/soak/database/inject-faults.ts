// Carries out the faults of one round. They overlap, so the work on each host is put in a queue.
import { readFile } from 'node:fs/promises'
import { pause } from '../../../../src/lib/time.ts'
import { eventually } from '../../eventually.ts'
import { type LinkCut, partitionCuts } from '../../lab/faults.ts'
import { listDescendants, sendSignal, suspendHost } from '../../lab/freeze.ts'
import type { LabHost } from '../../lab/host.ts'
import { cutPowerOfDisk, fillVolumeDisk, freeVolumeDisk } from '../../lab/volume-disk.ts'
import type { ScheduledFault } from './schedule.ts'
import type { Soaked } from './subjects.ts'

export type FaultStage = { app: Soaked; note(text: string): void }

type Undo = () => unknown
/** Resolves to nothing if the fault has no effect, such as a crash on a host that is off. */
type BeginFault = (hosts: LabHost[]) => Promise<Undo | undefined>

const createFaults = ({ app }: FaultStage): Record<ScheduledFault['kind'], BeginFault> => {
  const { lab } = app
  const queues = new Map<LabHost, Promise<unknown>>()
  const inTurn = <T>(host: LabHost, work: () => Promise<T>): Promise<T> => {
    const next = (queues.get(host) ?? Promise.resolve()).then(work)
    queues.set(host, next)
    return next
  }
  const onEach =
    (begin: (host: LabHost) => Promise<Undo | undefined>): BeginFault =>
    async (hosts) => {
      const beginOn = async (host: LabHost) => {
        const undo = await inTurn(host, async () => ((await host.isOn()) ? begin(host) : undefined))
        return undo ? [() => inTurn(host, async () => undo())] : []
      }
      const undos = (await Promise.all(hosts.map(beginOn))).flat()
      return undos.length > 0 ? () => Promise.all(undos.map((undo) => undo())) : undefined
    }

  const cuts = new Set<LinkCut[]>()
  // A host that is just losing or getting power has no interface.
  const applyCuts = () => eventually(() => lab.replaceCuts([...cuts].flat()))
  const cut = async (added: LinkCut[]) => {
    cuts.add(added)
    await applyCuts()
    return () => cuts.delete(added) && applyCuts()
  }
  const namesOf = (hosts: LabHost[]) => hosts.map(({ name }) => name)

  return {
    power: onEach(async ({ name }) => {
      await cutPowerOfDisk(lab, name)
      return () => app.boot(lab.host(name))
    }),
    partition: (hosts) => cut(partitionCuts(namesOf(hosts).slice(0, 1), namesOf(hosts).slice(1))),
    'one-way': (hosts) => {
      const [host = '', ...from] = namesOf(hosts)
      return cut([{ host, how: 'input', from }])
    },
    freeze: onEach(async (host) => {
      const mend = await cut([{ host: host.name, how: 'input' }])
      const resume = await suspendHost(host)
      return async () => {
        await mend()
        resume()
      }
    }),
    crash: onEach(async (host) => {
      const pids: number[] = []
      for (const pid of await listDescendants(await host.pid())) {
        // A process may exit at any time.
        const name = await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')
        if (app.program.test(name.trim())) pids.push(pid)
      }
      for (const pid of pids) sendSignal(pid, 'SIGKILL')
      return pids.length > 0 ? () => {} : undefined
    }),
    'full-disk': onEach(async (host) => {
      await fillVolumeDisk(host)
      void app.addBallast?.()
      return async () => (await host.isOn()) && freeVolumeDisk(host)
    }),
  }
}

/** Resolves to the faults that took effect, once all have ended. `hosts` begins with the primary's. */
export const injectFaults = async (
  stage: FaultStage,
  faults: ScheduledFault[],
  hosts: LabHost[],
): Promise<ScheduledFault[]> => {
  const begin = createFaults(stage)
  const inject = async (fault: ScheduledFault) => {
    const targets = fault.hosts.map((index) => hosts[index] as LabHost)
    const title = `${fault.kind} ${targets.map(({ name }) => name)}`
    await pause(fault.atMs)
    const undo = await begin[fault.kind](targets)
    stage.note(`  ${title} ${undo ? `for ${fault.forMs / 1000} s` : 'has no effect'}`)
    if (!undo) return []
    await pause(fault.forMs)
    await undo()
    if (fault.forMs > 0) stage.note(`  ${title} has ended`)
    return [fault]
  }
  const done = await Promise.all(faults.map(inject))
  // A disk stays full if its host was off when that fault ended.
  await Promise.all(hosts.map(freeVolumeDisk))
  return done.flat()
}
