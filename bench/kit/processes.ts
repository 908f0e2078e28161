import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { docker } from '../../test/support/docker.ts'

/** The component of a node that a process belongs to. */
export type NodeComponent = 's6' | 'serf' | 'dns' | 'module' | 'agent'

export type NodeProcess = { pid: number; component: NodeComponent }

/** The kernel's USER_HZ, which is 100 wherever Linux runs Docker. */
const TICKS_PER_S = 100

export const readProcessFile = (pid: number, file: string): string => {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return '' // the process has exited
  }
}

const readPidNamespace = (pid: number): string => {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`)
  } catch {
    return ''
  }
}

const identifyComponent = (pid: number): NodeComponent => {
  if (readProcessFile(pid, 'comm').startsWith('s6-')) return 's6'
  const [program = '', first = ''] = readProcessFile(pid, 'cmdline').split('\0')
  if (/\/dnsmasq$/.test(program)) return 'dns'
  if (/module-host/.test(readProcessFile(pid, 'cmdline'))) return 'module'
  return /\/serf$/.test(program) || /\/serf$/.test(first) ? 'serf' : 'agent'
}

export const getContainerPid = async (container: string): Promise<number> =>
  Number(await docker('inspect', '-f', '{{.State.Pid}}', container))

const readParentPid = (pid: number): number =>
  Number(/^PPid:\s+(\d+)/m.exec(readProcessFile(pid, 'status'))?.[1])

/**
 * Lists a container's PID 1 and its descendants. That excludes processes started by `docker exec`,
 * and a node's children, which are separate containers.
 */
export const listProcesses = async (container: string): Promise<NodeProcess[]> => {
  const first = await getContainerPid(container)
  const namespace = readPidNamespace(first)
  if (namespace === '') {
    throw new Error(`/proc/${first}: run this as root on the machine of the engine`)
  }
  const namespacePids = readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && readPidNamespace(pid) === namespace)
  const descends = (pid: number): boolean =>
    pid === first || (namespacePids.includes(pid) && descends(readParentPid(pid)))
  return namespacePids.filter(descends).map((pid) => ({ pid, component: identifyComponent(pid) }))
}

export const getComponentPid = async (
  container: string,
  component: NodeComponent,
): Promise<number> => {
  const match = (await listProcesses(container)).find((process) => process.component === component)
  if (!match) throw new Error(`${container} has no ${component}`)
  return match.pid
}

const kilobytes = (text: string, field: string): number =>
  Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(text)?.[1] ?? 0)

/** Sums the RSS and PSS of the processes, in megabytes (10^6 bytes). */
export const readMemory = (processes: readonly { pid: number }[]): { rss: number; pss: number } => {
  const sum = (file: string, field: string) =>
    processes.reduce((total, { pid }) => total + kilobytes(readProcessFile(pid, file), field), 0)
  return {
    rss: (sum('status', 'VmRSS') * 1024) / 1e6,
    pss: (sum('smaps_rollup', 'Pss') * 1024) / 1e6,
  }
}

/** Returns a function that reads the CPU usage since this call, in percent of one core. */
export const createCpuMeter = (processes: readonly NodeProcess[]): (() => number) => {
  const [cpu, startedAt] = [readCpuSeconds(processes), performance.now()]
  return () => (100 * (readCpuSeconds(processes) - cpu)) / ((performance.now() - startedAt) / 1000)
}

/** Sums the CPU seconds of the processes, including those of their exited children. */
const readCpuSeconds = (processes: readonly NodeProcess[]): number =>
  processes.reduce((total, { pid }) => {
    // The name in parentheses may contain anything.
    const fields = readProcessFile(pid, 'stat')
      .replace(/^.*\) /s, '')
      .split(' ')
    const [user = 0, system = 0, childrenUser = 0, childrenSystem = 0] = fields
      .slice(11, 15)
      .map(Number)
    return total + (user + system + childrenUser + childrenSystem) / TICKS_PER_S
  }, 0)
