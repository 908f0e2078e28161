import { existsSync, readFileSync } from 'node:fs'
import { lstat, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readFileIfExists, writeAtomic } from '../../../src/lib/files.ts'
import { LabError } from './errors.ts'
import { type LinkFaults, NO_FAULTS } from './faults.ts'
import { firstAddress, GATEWAY, LAB_FOLDERS, labNames } from './names.ts'
import type { ProcessIdentity } from './processes.ts'

/** What never changes in the life of a lab. */
export type LabRecord = {
  id: string
  hosts: string[]
  /** Image names that every host got. */
  images: string[]
  /** Where the engines keep their things. */
  data: string
  /** The test that has opened it: without that process it is a leftover. None: up by hand. */
  owner?: ProcessIdentity
}

const recordFile = (folder: string) => join(folder, 'lab.json')
const faultsFile = (folder: string) => join(folder, 'faults.json')

/** The folder is the claim of the name: who makes it has it. */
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

/** From now on the lab outlives its maker. */
export const disown = async ({ owner: _, ...record }: LabRecord): Promise<void> => {
  await writeAtomic(recordFile(labNames(record.id).folder), JSON.stringify(record))
}

/** A host's folder, with what the host needs at its start. */
export const createHostFolder = async (folder: string, host: string): Promise<string> => {
  const own = join(folder, host)
  await mkdir(own)
  // The gateway refuses at once: a name nobody knows is not waited for.
  await writeFile(join(own, 'resolv.conf'), `nameserver ${GATEWAY}\n`)
  return own
}

/** undefined: there is no such lab, or it is just being made. */
export const readRecord = async (folder: string): Promise<LabRecord | undefined> => {
  const text = await readFileIfExists(recordFile(folder))
  return text === undefined ? undefined : JSON.parse(text)
}

/** Folders of labs that root has made: others may write to the OS's temporary folder too. */
export const labFolders = async (): Promise<string[]> => {
  const names = await readdir(tmpdir())
  const paths = names.filter((name) => name.startsWith(LAB_FOLDERS)).map((n) => join(tmpdir(), n))
  const stats = await Promise.all(paths.map((path) => lstat(path).catch(() => undefined)))
  return paths.filter((_, at) => stats[at]?.isDirectory() && stats[at].uid === 0)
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

/** The last lines of a file, for an error. */
export const readTail = async (file: string, lines = 15): Promise<string> =>
  (await readFile(file, 'utf8').catch(() => '')).trimEnd().split('\n').slice(-lines).join('\n')
