import { spawn } from 'node:child_process'
import { existsSync, openSync } from 'node:fs'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../src/lib/files.ts'
import { pause } from '../../src/lib/time.ts'
import { probeEngine } from './engine-socket.ts'
import { SetupError } from './errors.ts'
import { systemPath } from './system-path.ts'

/** A dockerd that this project starts without a service manager. */
export type DockerdConfig = {
  socket: string
  /** Holds its pid file and log. The pid file identifies a running dockerd as ours. */
  folder: string
  /** More arguments for dockerd. */
  args: string[]
}

/** The demo's engine outlives its command. A test run stops the engine that it started. */
export type EnginePurpose = 'demo' | 'test'

export const dockerdConfig = (purpose: EnginePurpose): DockerdConfig => ({
  socket: '/var/run/docker.sock',
  folder: `/var/run/serfnode-${purpose}`,
  args: [],
})

/** Generous, because an engine is slow on a busy machine. */
const TIMEOUT_S = 120

const pidFile = ({ folder }: DockerdConfig) => join(folder, 'dockerd.pid')
const logFile = ({ folder }: DockerdConfig) => join(folder, 'dockerd.log')

/** The pid of the dockerd that we started, if it is still running. */
export const findDockerdPid = async (config: DockerdConfig): Promise<number | undefined> => {
  // A user who cannot read the file did not start it.
  const pid = Number((await readFileIfExists(pidFile(config)).catch(() => undefined)) ?? 0)
  if (!Number.isInteger(pid) || pid <= 1) return undefined
  // The pid may have been reused: only a dockerd with our pid file is ours.
  const commandLine = (await readFileIfExists(`/proc/${pid}/cmdline`).catch(() => '')) ?? ''
  const args = commandLine.split('\0')
  return args[0]?.endsWith('dockerd') && args.includes(pidFile(config)) ? pid : undefined
}

/** Starts dockerd without a service manager and waits until it answers. */
export const startDockerd = async (config: DockerdConfig, signal: AbortSignal): Promise<void> => {
  await mkdir(config.folder, { recursive: true, mode: 0o700 })
  let exited = false
  if ((await findDockerdPid(config)) === undefined) {
    await rm(pidFile(config), { force: true })
    const log = openSync(logFile(config), 'w')
    const args = ['--pidfile', pidFile(config), '--host', `unix://${config.socket}`, ...config.args]
    const child = spawn('dockerd', args, {
      detached: true,
      stdio: ['ignore', log, log],
      env: { ...process.env, PATH: systemPath() },
    })
    child.once('error', () => {
      exited = true
    })
    child.once('exit', () => {
      exited = true
    })
    child.unref()
  }
  const deadline = Date.now() + TIMEOUT_S * 1_000
  while ((await probeEngine(config.socket)).type !== 'ready') {
    signal.throwIfAborted()
    if (exited || Date.now() > deadline) {
      const log = (await readFileIfExists(logFile(config))) ?? ''
      const tail = log.trimEnd().split('\n').slice(-15).join('\n')
      const problem = exited ? 'it exited at once' : `not ready after ${TIMEOUT_S} s`
      throw new SetupError(
        'no_engine',
        `start dockerd: ${problem}; the end of ${logFile(config)}:\n${tail}`,
      )
    }
    await pause(200, signal)
  }
}

/** Stops the dockerd that we started. Returns false if there is none. */
export const stopDockerd = async (config: DockerdConfig): Promise<boolean> => {
  const pid = await findDockerdPid(config)
  if (pid === undefined) return false
  process.kill(pid, 'SIGTERM')
  const deadline = Date.now() + TIMEOUT_S * 1_000
  while (existsSync(`/proc/${pid}`) && !(await isZombie(pid))) {
    if (Date.now() > deadline) {
      throw new SetupError('not_ready', `stop dockerd ${pid}: still running after ${TIMEOUT_S} s`)
    }
    await pause(100)
  }
  await rm(config.folder, { recursive: true, force: true })
  return true
}

const isZombie = async (pid: number): Promise<boolean> =>
  /^State:\s+Z/m.test(await readFile(`/proc/${pid}/status`, 'utf8').catch(() => 'State: Z'))
