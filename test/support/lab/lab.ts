import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { IMAGE } from '../images.ts'
import { startEngine, stopEngine } from './engine.ts'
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

export type LabOptions = {
  hosts: number
  /** Images of this machine's engine that every host gets; serfnode unless told. */
  images?: readonly string[]
  /** Random unless given. */
  id?: string
  /** Whether the lab stays when this process ends; for labs that are up by hand. */
  stays?: boolean
}

/** Several Docker hosts on this machine, and what may befall them. */
export type Lab = Links & {
  id: string
  hosts: LabHost[]
  host(name: string): LabHost
  /** A power cut: silent at once, and all that ran is gone. */
  kill(host: string): Promise<void>
  /** A shutdown: its engine stops the containers first. */
  stop(host: string): Promise<void>
  /** Switches the host on, or starts its engine when only that has ended. */
  boot(host: string): Promise<void>
  /** Another address, from one moment to the next or at its next start; gives the new one. */
  readdress(host: string, address?: string): Promise<string>
  /** Writes the logs of all engines and containers into a folder for each host. */
  logs(folder: string): Promise<void>
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** Makes a lab, after sweeping what killed tests have left. */
export const openLab = async (options: LabOptions): Promise<Lab> => {
  checkMachine()
  await sweepLabs()
  const id = options.id ?? randomBytes(3).toString('hex')
  const { data, netns, cgroup } = labNames(id)
  const record: LabRecord = {
    id,
    hosts: hostNames(options.hosts),
    images: [...(options.images ?? [IMAGE])],
    data,
    owner: await identifyProcess(process.pid),
  }
  const folder = await createState(record)
  try {
    await createSwitch(netns)
    const store = await prepareStore(record.images, { folder, data, cgroup })
    const lab = createLab(record, folder)
    const started = await Promise.allSettled(
      record.hosts.map(async (host) => {
        await createHostFolder(folder, host)
        await fillData(join(data, host), store)
        await lab.boot(host)
      }),
    )
    for (const each of started) if (each.status === 'rejected') throw each.reason
    // Only now: one that was cut short while it was made is a leftover.
    if (options.stays) await disown(record)
    return lab
  } catch (error) {
    await removeLab(record, folder)
    throw error
  }
}

/** A lab that another process has made. */
export const attachLab = async (id: string): Promise<Lab> => {
  checkMachine()
  const { folder } = labNames(id)
  const record = await readRecord(folder)
  if (record === undefined) {
    throw new LabError('unknown_lab', `there is no lab ${id} (npm run lab -- up 3 makes one)`)
  }
  return createLab(record, folder)
}

const createLab = (record: LabRecord, folder: string): Lab => {
  const { id, data } = record
  const { netns, cgroup } = labNames(id)
  const image = record.images[0] ?? IMAGE
  const hosts = record.hosts.map((name) => createHost(name, folder, image))

  const host = (name: string): LabHost => {
    const found = hosts.find((each) => each.name === name)
    if (found) return found
    const text = `there is no host ${name} in lab ${id}, only ${record.hosts.join(', ')}`
    throw new LabError('unknown_host', text)
  }
  const folderOf = (name: string): string => join(folder, host(name).name)

  const { links, apply, applyAll } = createLinks(folder, record.hosts, host)

  const lab: Lab = {
    id,
    hosts,
    host,
    ...links,
    kill: async (name) => {
      const own = folderOf(name)
      // First the cable: the kernel would close the connections of what dies.
      await unplug(netns, name)
      await killInit(own)
    },
    stop: async (name) => {
      const own = folderOf(name)
      const pid = await initPid(own)
      if (pid !== undefined) await stopEngine(name, pid)
      await unplug(netns, name)
      await killInit(own)
    },
    boot: async (name) => {
      const own = folderOf(name)
      let pid = await initPid(own)
      if (pid === undefined) {
        await unplug(netns, name)
        pid = await powerOn({ name, folder: own, data: join(data, name) })
        await plugIn(netns, { host: name, pid, address: readAddress(folder, name) })
        await apply(name)
      }
      await startEngine({ name, folder: own, pid, cgroup: `/${cgroup}/${name}` })
    },
    readdress: async (name, wanted) => {
      const pid = await initPid(folderOf(name))
      const address = nextAddress(
        hosts.map((each) => each.address),
        wanted,
      )
      await writeAddress(folder, name, address)
      if (pid !== undefined) await setAddress(pid, address)
      await applyAll()
      return address
    },
    logs: async (to) => {
      const save = (name: string) => saveLogs(folderOf(name), join(data, name), join(to, name))
      await Promise.all(record.hosts.map(save))
    },
    close: () => removeLab(record, folder),
    [Symbol.asyncDispose]: () => removeLab(record, folder),
  }
  return lab
}
