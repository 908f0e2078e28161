// Keeps the log of every container that a host of the lab ever had. The engine's file stays readable through
// an open descriptor after the container is removed, and while the engine hangs or the host is off.
import { type FileHandle, mkdir, open, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pause } from '../../../../src/lib/time.ts'
import type { Lab } from '../../lab/lab.ts'
import { labNames } from '../../lab/names.ts'

/** Shorter than the life of any container that runs a program. */
const SCAN_MS = 250

export type ContainerLog = { host: string; id: string; name: string; lines: string[] }

type OpenLog = Omit<ContainerLog, 'lines'> & { file: FileHandle }

export type ContainerLogs = {
  /** Opens new logs until the signal aborts, and then closes all. */
  follow(signal: AbortSignal): Promise<void>
  /** The logs of the containers whose name contains `part`, without what a cloned disk has inherited. */
  read(part: string): Promise<ContainerLog[]>
  /** Writes all logs as text with times, in one folder per host. */
  save(folder: string): Promise<void>
}

const readEntries = async (file: FileHandle): Promise<{ log: string; time: string }[]> => {
  const { buffer } = await file.read({
    buffer: Buffer.alloc((await file.stat()).size),
    position: 0,
  })
  return `${buffer}`.split('\n').flatMap((line) => {
    try {
      return JSON.parse(line)
    } catch {
      return [] // still being written, or truncated by a power cut
    }
  })
}

export const createContainerLogs = (lab: Lab): ContainerLogs => {
  const { data } = labNames(lab.id)
  /** By inode, oldest first. */
  const logs = new Map<number, OpenLog>()

  const keep = async (host: string, id: string): Promise<void> => {
    const folder = join(data, host, 'containers', id)
    const path = join(folder, `${id}-json.log`)
    const { ino } = await stat(path)
    if (logs.has(ino)) return
    const { Name } = JSON.parse(await readFile(join(folder, 'config.v2.json'), 'utf8'))
    logs.set(ino, { host, id, name: Name.slice(1), file: await open(path) })
  }

  const scan = async (host: string): Promise<void> => {
    const ids = await readdir(join(data, host, 'containers')).catch(() => []) // its disk is replaced
    // A container has no log until it starts.
    await Promise.allSettled(ids.map((id) => keep(host, id)))
  }

  return {
    follow: async (signal) => {
      for (; !signal.aborted; await pause(SCAN_MS, signal)) {
        await Promise.all(lab.hosts.map(({ name }) => scan(name)))
      }
      await Promise.all([...logs.values()].map(({ file }) => file.close()))
    },
    read: async (part) => {
      const seen = new Set<string>()
      const found: ContainerLog[] = []
      for (const { file, ...log } of [...logs.values()].filter(({ name }) => name.includes(part))) {
        const entries = (await readEntries(file)).filter(({ time }) => !seen.has(log.id + time))
        for (const { time } of entries) seen.add(log.id + time)
        found.push({ ...log, lines: entries.map((entry) => entry.log) })
      }
      return found
    },
    save: async (folder) => {
      for (const { host, id, name, file } of logs.values()) {
        const lines = (await readEntries(file)).map(
          ({ time, log }) => `${time.slice(11, 23)} ${log}`,
        )
        await mkdir(join(folder, host), { recursive: true })
        await writeFile(join(folder, host, `${name}.${id.slice(0, 12)}.log`), lines.join(''))
      }
    },
  }
}
