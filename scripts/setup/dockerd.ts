import { spawn } from 'node:child_process'
import { existsSync, openSync } from 'node:fs'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../src/lib/files.ts'
import { pause } from '../../src/lib/time.ts'
import { probeEngine } from './engine-socket.ts'
import { SetupError } from './errors.ts'
import { systemPath } from './system-path.ts'

/** Where a dockerd started by hand lives. */
export type DockerdConfig = {
  socket: string
  /** Its pid file and log; says whether a running dockerd is ours. */
  folder: string
  /** More arguments for dockerd. */
  args: string[]
}

/** For whom it runs: the demo's outlives its command, a test run ends what it started. */
export type EnginePurpose = 'demo' | 'test'

export const dockerdConfig = (purpose: EnginePurpose): DockerdConfig => ({
  socket: '/var/run/docker.sock',
  folder: `/var/run/serfnode-${purpose}`,
  args: [],
})

/** It only ends a wait for ever: on a busy machine an engine takes its time. */
const PATIENCE_S = 120

const pidFile = ({ folder }: DockerdConfig) => join(folder, 'dockerd.pid')
const logFile = ({ folder }: DockerdConfig) => join(folder, 'dockerd.log')

/** The process id of the dockerd we started, when it still runs. */
export const findDockerdPid = async (own: DockerdConfig): Promise<number | undefined> => {
  // Whoever may not read it did not start it.
  const pid = Number((await readFileIfExists(pidFile(own)).catch(() => undefined)) ?? 0)
  if (!Number.isInteger(pid) || pid <= 1) return undefined
  // The number may belong to another process by now: only a dockerd with our pid file is ours.
  const commandLine = (await readFileIfExists(`/proc/${pid}/cmdline`).catch(() => '')) ?? ''
  const args = commandLine.split('\0')
  return args[0]?.endsWith('dockerd') && args.includes(pidFile(own)) ? pid : undefined
}

/** Starts dockerd without a service manager and waits until it answers. */
export const startDockerd = async (own: DockerdConfig, signal: AbortSignal): Promise<void> => {
  await mkdir(own.folder, { recursive: true, mode: 0o700 })
  let ended = false
  if ((await findDockerdPid(own)) === undefined) {
    await rm(pidFile(own), { force: true })
    const log = openSync(logFile(own), 'w')
    const args = ['--pidfile', pidFile(own), '--host', `unix://${own.socket}`, ...own.args]
    const child = spawn('dockerd', args, {
      detached: true,
      stdio: ['ignore', log, log],
      env: { ...process.env, PATH: systemPath() },
    })
    child.once('error', () => {
      ended = true
    })
    child.once('exit', () => {
      ended = true
    })
    child.unref()
  }
  const deadline = Date.now() + PATIENCE_S * 1_000
  while ((await probeEngine(own.socket)).type !== 'ready') {
    signal.throwIfAborted()
    if (ended || Date.now() > deadline) {
      const log = (await readFileIfExists(logFile(own))) ?? ''
      const tail = log.trimEnd().split('\n').slice(-15).join('\n')
      const what = ended ? 'it ended at once' : `not ready after ${PATIENCE_S} s`
      throw new SetupError(
        'no_engine',
        `start dockerd: ${what}; the end of ${logFile(own)}:\n${tail}`,
      )
    }
    await pause(200, signal)
  }
}

/** Ends the dockerd we started; false when there is none. */
export const stopDockerd = async (own: DockerdConfig): Promise<boolean> => {
  const pid = await findDockerdPid(own)
  if (pid === undefined) return false
  process.kill(pid, 'SIGTERM')
  const deadline = Date.now() + PATIENCE_S * 1_000
  while (existsSync(`/proc/${pid}`) && !(await isZombie(pid))) {
    if (Date.now() > deadline) {
      throw new SetupError('not_ready', `stop dockerd ${pid}: it still runs after ${PATIENCE_S} s`)
    }
    await pause(100)
  }
  await rm(own.folder, { recursive: true, force: true })
  return true
}

const isZombie = async (pid: number): Promise<boolean> =>
  /^State:\s+Z/m.test(await readFile(`/proc/${pid}/status`, 'utf8').catch(() => 'State: Z'))
