// A lab is several Docker hosts on this machine. Each host is a set of namespaces with its own dockerd, and
// all are connected by a private switch. Tests can cut links, drop packets and switch hosts off.

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { IMAGE } from '../images.ts'
import { type LabEngine, startEngine, stopEngine } from './engine.ts'
import { LabError } from './errors.ts'
import { createHost, type LabHost } from './host.ts'
import { fillData, prepareStore } from './image-store.ts'
import { createLinks, type Links } from './links.ts'
import { saveLogs } from './logs.ts'
import { hostNames, labNames, nextAddress } from './names.ts'
import { createSwitch, plugIn, setAddress, unplug } from './network.ts'
import { powerOn } from './power.ts'
import { identifyProcess, initPid, killInit } from './processes.ts'
import { removeLab } from './remove.ts'
import { checkMachine } from './requirements.ts'
import {
  createHostFolder,
  createState,
  disown,
  type LabRecord,
  readAddress,
  readRecord,
  writeAddress,
} from './state.ts'
import { sweepLabs } from './sweep.ts'

type LabOptions = {
  hosts: number
  /** Images of this machine's engine that every host gets. Defaults to serfnode. */
  images?: readonly string[]
  /** The hosts that run the newest engine, with containerd's image store. Declare `needs=newest-engine`. */
  newestEngine?: readonly string[]
  /** Defaults to a random id. */
  id?: string
  /** Whether the lab outlives this process, as with `npm run lab`. */
  stays?: boolean
}

export type Lab = Links & {
  id: string
  hosts: LabHost[]
  host(name: string): LabHost
  /** Cuts the power: the host goes silent at once and all its processes die. */
  kill(host: string): Promise<void>
  /** Shuts the host down: its engine stops the containers first. */
  stop(host: string): Promise<void>
  /** Switches the host on, or starts its engine if only that has stopped. */
  boot(host: string): Promise<void>
  /** Changes the address, at once or at the next boot, and returns the new one. */
  readdress(host: string, address?: string): Promise<string>
  /** Saves the logs of all engines and containers, in one folder per host. */
  logs(folder: string): Promise<void>
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** Creates a lab, after sweeping the labs of killed tests. */
export const openLab = async (options: LabOptions): Promise<Lab> => {
  checkMachine()
  await sweepLabs()
  const id = options.id ?? randomBytes(3).toString('hex')
  const { data, switchFolder, cgroup } = labNames(id)
  const record: LabRecord = {
    id,
    hosts: hostNames(options.hosts),
    images: [...(options.images ?? [IMAGE])],
    newestEngine: [...(options.newestEngine ?? [])],
    data,
    owner: await identifyProcess(process.pid),
  }
  const folder = await createState(record)
  try {
    await createSwitch(switchFolder)
    const lab = createLab(record, folder)
    // Refuses a name that the lab does not have.
    for (const name of record.newestEngine ?? []) lab.host(name)
    const stores = new Map<LabEngine, string | undefined>()
    for (const engine of new Set(record.hosts.map((host) => engineOf(record, host))))
      stores.set(engine, await prepareStore(record.images, { folder, data, cgroup, engine }))
    const started = await Promise.allSettled(
      record.hosts.map(async (host) => {
        await createHostFolder(folder, host)
        await fillData(join(data, host), stores.get(engineOf(record, host)))
        await lab.boot(host)
      }),
    )
    for (const result of started) if (result.status === 'rejected') throw result.reason
    // Only now, so that a lab whose creation was interrupted gets swept.
    if (options.stays) await disown(record)
    return lab
  } catch (error) {
    await removeLab(record, folder)
    throw error
  }
}

/** Opens a lab that another process has created. */
export const attachLab = async (id: string): Promise<Lab> => {
  checkMachine()
  const { folder } = labNames(id)
  const record = await readRecord(folder)
  if (record === undefined) {
    throw new LabError('unknown_lab', `there is no lab ${id} (npm run lab -- up 3 creates one)`)
  }
  return createLab(record, folder)
}

const engineOf = ({ newestEngine }: LabRecord, host: string): LabEngine =>
  newestEngine?.includes(host) ? 'newest' : 'installed'

const createLab = (record: LabRecord, folder: string): Lab => {
  const { id, data } = record
  const { switchFolder, cgroup } = labNames(id)
  const image = record.images[0] ?? IMAGE
  const hosts = record.hosts.map((name) => createHost(name, folder, image))

  const host = (name: string): LabHost => {
    const match = hosts.find((candidate) => candidate.name === name)
    if (match) return match
    const text = `there is no host ${name} in lab ${id}, only ${record.hosts.join(', ')}`
    throw new LabError('unknown_host', text)
  }
  const hostFolder = (name: string): string => join(folder, host(name).name)

  const { links, apply, applyAll } = createLinks(folder, record.hosts, host)

  const lab: Lab = {
    id,
    hosts,
    host,
    ...links,
    kill: async (name) => {
      const dir = hostFolder(name)
      // Unplug first: otherwise the kernel would close the connections of the dying processes.
      await unplug(switchFolder, name)
      await killInit(dir)
    },
    stop: async (name) => {
      const dir = hostFolder(name)
      const pid = await initPid(dir)
      if (pid !== undefined) await stopEngine(name, pid)
      await unplug(switchFolder, name)
      await killInit(dir)
    },
    boot: async (name) => {
      const dir = hostFolder(name)
      let pid = await initPid(dir)
      if (pid === undefined) {
        await unplug(switchFolder, name)
        pid = await powerOn({ name, folder: dir, data: join(data, name) })
        await plugIn(switchFolder, { host: name, pid, address: readAddress(folder, name) })
        await apply(name)
      }
      const engine = engineOf(record, name)
      await startEngine({ name, folder: dir, pid, engine, cgroup: `/${cgroup}/${name}` })
    },
    readdress: async (name, requested) => {
      const pid = await initPid(hostFolder(name))
      const address = nextAddress(
        hosts.map((labHost) => labHost.address),
        requested,
      )
      await writeAddress(folder, name, address)
      if (pid !== undefined) await setAddress(pid, address)
      await applyAll()
      return address
    },
    logs: async (to) => {
      const save = (name: string) => saveLogs(hostFolder(name), join(data, name), join(to, name))
      await Promise.all(record.hosts.map(save))
    },
    close: () => removeLab(record, folder),
    [Symbol.asyncDispose]: () => removeLab(record, folder),
  }
  return lab
}
