import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { probeEngine } from '../../../scripts/setup/engine-socket.ts'
import { NEWEST_ENGINE_USR } from '../../../scripts/setup/newest-engine.ts'
import { eventually } from '../eventually.ts'
import { LabError } from './errors.ts'
import { hostEnv, runLocally } from './programs.ts'
import { readTail } from './state.ts'

const NAMESPACES = ['--net', '--uts', '--mount', '--pid']

/** The nsenter arguments that enter all namespaces of a host, in root's home like a login. */
export const enterHostArgs = (pid: number): string[] => [
  '--target',
  `${pid}`,
  ...NAMESPACES,
  '--wd=/root',
]

/** The path of the host's Docker socket on this machine, for calls that should not need nsenter. */
export const engineSocket = (pid: number): string => `/proc/${pid}/root/run/docker.sock`

const pidFile = (pid: number): string => `/proc/${pid}/root/run/docker.pid`

/** `installed`: this machine's Docker. `newest`: Debian unstable's, with containerd's image store. */
export type LabEngine = 'installed' | 'newest'

const dockerdCommand = (engine: LabEngine): string[] => {
  if (engine === 'installed') return ['dockerd']
  if (!existsSync(NEWEST_ENGINE_USR)) {
    const text = 'the newest engine is not set up: declare needs=newest-engine in the test file'
    throw new LabError('program_missing', text)
  }
  // Only the engine gets the other /usr. Of what is mounted on its host later, it sees only that below /run.
  const script = 'mount --bind "$0" /usr && exec dockerd --feature containerd-snapshotter=true "$@"'
  return ['unshare', '--mount', '--propagation', 'unchanged', 'sh', '-c', script, NEWEST_ENGINE_USR]
}

/** Starts dockerd under the host's PID 1, with its log in the host's folder. */
export const startEngine = async ({
  name,
  folder,
  pid,
  cgroup,
  engine,
}: {
  name: string
  folder: string
  pid: number
  cgroup: string
  engine: LabEngine
}): Promise<void> => {
  const log = join(folder, 'dockerd.log')
  // A cgroup parent per host lets the cleanup find the cgroups of all containers.
  const cgroups = ['--exec-opt', 'native.cgroupdriver=cgroupfs', '--cgroup-parent', cgroup]
  const script = 'log=$1; shift; setsid "$@" </dev/null >>"$log" 2>&1 &'
  const line = ['sh', '-c', script, 'sh', log, ...dockerdCommand(engine), ...cgroups]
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

/** Stops the engine as at a shutdown: containers get their stop signal and their grace period. */
export const stopEngine = async (name: string, pid: number): Promise<void> => {
  if (!existsSync(pidFile(pid))) return
  await runLocally('nsenter', [...enterHostArgs(pid), 'sh', '-c', 'kill "$(cat /run/docker.pid)"'])
  await eventually(
    () => {
      if (existsSync(pidFile(pid))) throw new Error(`the engine of ${name} still runs`)
    },
    { every: 20 },
  )
}
