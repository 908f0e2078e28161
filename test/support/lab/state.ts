import { existsSync, readFileSync } from 'node:fs'
import { lstat, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readFileIfExists, writeAtomic } from '../../../src/lib/files.ts'
import { LabError } from './errors.ts'
import { type LinkFaults, NO_FAULTS } from './faults.ts'
import { firstAddress, GATEWAY, LAB_FOLDERS, labNames } from './names.ts'
import type { ProcessIdentity } from './processes.ts'

/** The immutable description of a lab. */
export type LabRecord = {
  id: string
  hosts: string[]
  /** The images that every host got. */
  images: string[]
  /** The hosts that run the newest engine. */
  newestEngine?: string[]
  /** The folder of the engines' data. */
  data: string
  /** The test process that opened it; once that is gone, the lab is swept. Absent for `npm run lab`. */
  owner?: ProcessIdentity
}

const recordFile = (folder: string) => join(folder, 'lab.json')
const faultsFile = (folder: string) => join(folder, 'faults.json')

/** Creating the folder claims the lab's name atomically. */
export const createState = async (record: LabRecord): Promise<string> => {
  const { folder } = labNames(record.id)
  await mkdir(folder, { mode: 0o700 }).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== 'EEXIST') throw cause
    const hint = `npm run lab -- --lab ${record.id} down removes it`
    throw new LabError('lab_exists', `lab ${record.id} already exists (${hint})`)
  })
  await writeAtomic(recordFile(folder), JSON.stringify(record))
  return folder
}

/** Lets the lab outlive the process that created it. */
export const disown = async ({ owner: _, ...record }: LabRecord): Promise<void> => {
  await writeAtomic(recordFile(labNames(record.id).folder), JSON.stringify(record))
}

/** Creates a host's folder, with what it needs to boot. */
export const createHostFolder = async (folder: string, host: string): Promise<string> => {
  const hostFolder = join(folder, host)
  await mkdir(hostFolder)
  // The gateway refuses DNS at once, so an unknown name causes no wait.
  await writeFile(join(hostFolder, 'resolv.conf'), `nameserver ${GATEWAY}\n`)
  return hostFolder
}

/** Undefined if there is no such lab, or it is still being created. */
export const readRecord = async (folder: string): Promise<LabRecord | undefined> => {
  const text = await readFileIfExists(recordFile(folder))
  return text === undefined ? undefined : JSON.parse(text)
}

/** Only folders owned by root, because anybody can write to the temporary folder. */
export const labFolders = async (): Promise<string[]> => {
  const names = await readdir(tmpdir())
  const paths = names
    .filter((name) => name.startsWith(LAB_FOLDERS))
    .map((name) => join(tmpdir(), name))
  const stats = await Promise.all(paths.map((path) => lstat(path).catch(() => undefined)))
  return paths.filter((_, index) => stats[index]?.isDirectory() && stats[index].uid === 0)
}

export const readFaults = async (folder: string): Promise<LinkFaults> =>
  JSON.parse((await readFileIfExists(faultsFile(folder))) ?? JSON.stringify(NO_FAULTS))

export const writeFaults = (folder: string, faults: LinkFaults): Promise<void> =>
  writeAtomic(faultsFile(folder), JSON.stringify(faults))

export const readAddress = (folder: string, host: string): string => {
  const file = join(folder, host, 'address')
  return existsSync(file) ? readFileSync(file, 'utf8') : firstAddress(host)
}

export const writeAddress = (folder: string, host: string, address: string): Promise<void> =>
  writeAtomic(join(folder, host, 'address'), address)

/** The last lines of a file, for an error message. */
export const readTail = async (file: string, lines = 15): Promise<string> =>
  (await readFile(file, 'utf8').catch(() => '')).trimEnd().split('\n').slice(-lines).join('\n')
