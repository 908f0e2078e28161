// What the kernel charges to a container, on this machine's engine or on one of the lab.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { readMemory, readProcessFile } from './processes.ts'

const ROOT = '/sys/fs/cgroup'

export const CHARGED_MEMORY =
  "the container's cgroup, with kernel memory and without reclaimable file cache"

export const openCgroup = (containerId: string) => {
  const membership = readdirSync('/proc')
    .map((pid) => readProcessFile(Number(pid), 'cgroup'))
    .find((text) => text.includes(containerId))
  if (!membership) throw new Error(`no process of container ${containerId} is visible here`)
  const isV2 = existsSync(`${ROOT}/cgroup.controllers`)
  const read = (controller: string, file: string): string => {
    const line = new RegExp(isV2 ? '^0::(.*)' : `[:,]${controller}(?:,\\w+)*:(.*)`, 'm')
    const folder = `${ROOT}/${isV2 ? '' : controller}${line.exec(membership)?.[1]}`
    return readFileSync(`${folder}/${file}`, 'utf8')
  }
  const field = (text: string, name: string): number =>
    Number(new RegExp(`^${name} (\\d+)`, 'm').exec(text)?.[1])
  const cpuMs = (): number =>
    isV2
      ? field(read('cpu', 'cpu.stat'), 'usage_usec') / 1e3
      : Number(read('cpuacct', 'cpuacct.usage')) / 1e6
  const start = { cpuMs: cpuMs(), at: performance.now() }
  return {
    cpuMs,
    /** In percent of one core, since the cgroup was opened. */
    cpu: (): number => (100 * (cpuMs() - start.cpuMs)) / (performance.now() - start.at),
    /** In megabytes. */
    memory: () => {
      const stat = read('memory', 'memory.stat')
      const usage = Number(read('memory', isV2 ? 'memory.current' : 'memory.usage_in_bytes'))
      const pids = read('memory', 'cgroup.procs').trim().split('\n')
      return {
        charged: (usage - field(stat, 'active_file') - field(stat, 'inactive_file')) / 1e6,
        ...readMemory(pids.map((pid) => ({ pid: Number(pid) }))),
      }
    },
  }
}

export type Cgroup = ReturnType<typeof openCgroup>
