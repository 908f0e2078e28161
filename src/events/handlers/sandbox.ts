import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { setPriority } from 'node:os'
import { embedScript } from '../../lib/embed-script.ts'
import { pause } from '../../lib/time.ts'
import type { HandlerSpec } from './types.ts'

/** Isolates a handler's code with its own uid, folder and environment. */
export type Sandbox = {
  dir: string
  /**
   * Starts a command with pipes for stdin, stdout and stderr. A `resident` one also gets a duplex pipe
   * as descriptor 3. When any other command exits, everything that it forked is killed.
   */
  start(
    command: readonly string[],
    options: { env: SandboxEnvironment; resident?: boolean },
  ): ChildProcess
  /** Kills every process in the sandbox. */
  kill(): Promise<void>
}

/** The sandboxes of a handler, one for each concurrent run. */
export type SandboxLookup = (spec: HandlerSpec) => readonly Sandbox[]

export type SandboxEnvironment = Readonly<Record<string, string>>

/** Debian's defaults. Nothing is inherited from the node, whose environment may hold a token. */
export const BASE_ENVIRONMENT: SandboxEnvironment = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  LANG: 'C.UTF-8',
}

const RUN_HANDLER = embedScript('./run-handler.sh', import.meta.url)
const NICE = 5
const KILL_TIMEOUT_MS = 2_000

type SandboxOptions = {
  uid: number
  gid: number
  groups: readonly number[]
  dir: string
  /** Extra variables for the handler. */
  env: SandboxEnvironment
}

/**
 * Nothing else in the container may use `uid`, so that killing by uid is exact. The sandbox inherits
 * no groups (a low gid may be the host's docker group), and cannot regain root through a setuid
 * program. `dir` must exist.
 */
export const createSandbox = ({
  uid,
  gid,
  groups,
  dir,
  env: sandboxEnv,
}: SandboxOptions): Sandbox => {
  const dropPrivileges = [
    '/usr/bin/setpriv',
    `--reuid=${uid}`,
    `--regid=${gid}`,
    ...(groups.length > 0 ? [`--groups=${groups.join()}`] : ['--clear-groups']),
    '--no-new-privs',
  ]
  return {
    dir,
    start: (command, { env, resident = false }) => {
      const shell = ['/bin/sh', '-c', RUN_HANDLER, 'sh', resident ? 'resident' : 'once']
      // If the agent is killed, the process dies with it, unless it resets the parent-death signal.
      const [file = '', ...args] = [...dropPrivileges, '--pdeathsig=KILL', ...shell]
      const child = spawn(file, [...args, ...command], {
        cwd: dir,
        env: { ...BASE_ENVIRONMENT, HOME: dir, ...sandboxEnv, ...env },
        stdio: ['pipe', 'pipe', 'pipe', ...(resident ? (['pipe'] as const) : [])],
        detached: true,
      })
      // Without free file descriptors there are no pipes, and the caller throws before it listens.
      child.on('error', () => {})
      // A resident process must respond quickly, and its watchdog kills it if it only burns CPU.
      if (child.pid !== undefined && !resident) lowerPriority(child.pid)
      return child
    },
    kill: async () => {
      const [file = '', ...args] = [...dropPrivileges, '/bin/sh', '-c', 'kill -KILL -1 2>/dev/null']
      const stop = new AbortController()
      let killer: ChildProcess | undefined
      try {
        killer = spawn(file, args, { cwd: '/', env: BASE_ENVIRONMENT, stdio: 'ignore' })
        const exited = once(killer, 'exit', { signal: stop.signal })
        exited.catch(() => {})
        await Promise.race([exited, pause(KILL_TIMEOUT_MS, stop.signal)])
      } catch {
        // The machine is out of memory or processes. The caller continues without the kill.
      } finally {
        stop.abort()
        // A killer that ran late would hit the next run.
        killer?.kill('SIGKILL')
      }
    },
  }
}

// The agent, Serf and the children come first.
const lowerPriority = (pid: number): void => {
  try {
    setPriority(pid, NICE)
  } catch {
    // It has already exited.
  }
}
