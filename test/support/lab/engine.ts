import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { probeEngine } from '../../../scripts/setup/engine-socket.ts'
import { eventually } from '../eventually.ts'
import { LabError } from './errors.ts'
import { hostEnv, runLocally } from './programs.ts'
import { readTail } from './state.ts'

const NAMESPACES = ['--net', '--uts', '--mount', '--pid']

/** Arguments for nsenter: all that makes the host, in root's home, where a login leads. */
export const enterHostArgs = (pid: number): string[] => [
  '--target',
  `${pid}`,
  ...NAMESPACES,
  '--wd=/root',
]

/** The engine's socket as it is seen from this machine, for what must not cost an nsenter. */
export const engineSocket = (pid: number): string => `/proc/${pid}/root/run/docker.sock`

const pidFileOf = (pid: number): string => `/proc/${pid}/root/run/docker.pid`

/** A dockerd of the host's own PID 1; its log is in the host's folder. */
export const startEngine = async ({
  name,
  folder,
  pid,
  cgroup,
}: {
  name: string
  folder: string
  pid: number
  cgroup: string
}): Promise<void> => {
  const log = join(folder, 'dockerd.log')
  // With a parent of its own no container leaves a cgroup that nobody knows of.
  const cgroups = ['--exec-opt', 'native.cgroupdriver=cgroupfs', '--cgroup-parent', cgroup]
  const script = 'log=$1; shift; setsid "$@" </dev/null >>"$log" 2>&1 &'
  const line = ['sh', '-c', script, 'sh', log, 'dockerd', ...cgroups]
  await runLocally('nsenter', [...enterHostArgs(pid), ...line], { env: hostEnv() })
  const ready = async () => {
    const state = await probeEngine(engineSocket(pid))
    if (state.type !== 'ready') throw new Error(`the engine's socket is ${state.type}`)
  }
  await eventually(ready, { every: 20 }).catch(async (cause) => {
    const text = `start the engine of ${name}: the end of ${log}:\n${await readTail(log)}`
    throw new LabError('not_ready', text, { cause })
  })
}

/** As at a shutdown: containers get their stop signal, and the time Docker gives them. */
export const stopEngine = async (name: string, pid: number): Promise<void> => {
  if (!existsSync(pidFileOf(pid))) return
  await runLocally('nsenter', [...enterHostArgs(pid), 'sh', '-c', 'kill "$(cat /run/docker.pid)"'])
  await eventually(
    () => {
      if (existsSync(pidFileOf(pid))) throw new Error(`the engine of ${name} still runs`)
    },
    { every: 20 },
  )
}
