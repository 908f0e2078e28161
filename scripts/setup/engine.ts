import { existsSync } from 'node:fs'
import { pause } from '../../src/lib/time.ts'
import { findLockHolder } from '../test/lock.ts'
import { aptInstall, hasApt } from './apt.ts'
import { createDockerCli, type DockerCli, dockerLines, hasClient } from './docker.ts'
import {
  dockerdConfig,
  type EnginePurpose,
  findDockerdPid,
  startDockerd,
  stopDockerd,
} from './dockerd.ts'
import { findEngineHost, probeEngine } from './engine-socket.ts'
import { SetupError } from './errors.ts'
import { run, tryRun } from './run.ts'
import type { ReportProgress, Steps } from './steps.ts'
import { systemPath } from './system-path.ts'

const DEFAULT_SOCKET = '/var/run/docker.sock'

const isRoot = () => process.getuid?.() === 0
const fail = (message: string) => new SetupError('no_engine', message)

const isInstalled = (program: string): boolean =>
  systemPath()
    .split(':')
    .some((folder) => folder !== '' && existsSync(`${folder}/${program}`))

const awaitReady = async (socket: string, withinMs: number, signal: AbortSignal) => {
  const deadline = Date.now() + withinMs
  while ((await probeEngine(socket)).type !== 'ready') {
    signal.throwIfAborted()
    if (Date.now() > deadline) return false
    await pause(200, signal)
  }
  return true
}

const install = async (note: ReportProgress, signal: AbortSignal) => {
  if (!(await hasApt())) {
    const hint = 'see https://docs.docker.com/engine/install/, then try again'
    throw fail(`no Docker engine, and this machine is not Debian or Ubuntu: ${hint}`)
  }
  // Debian 13 ships the client in a package of its own.
  const optional = ['docker-cli']
  await aptInstall(['docker.io', 'iptables', 'iproute2'], { optional, note, signal })
}

// With systemd the engine is a system service and keeps running. Otherwise we have to stop it.
const start = async (purpose: EnginePurpose, signal: AbortSignal): Promise<boolean> => {
  if (!existsSync('/run/systemd/system')) {
    await startDockerd(dockerdConfig(purpose), signal)
    return true
  }
  await run('systemctl', ['start', 'docker'], { timeoutMs: 90_000, signal })
  if (!(await awaitReady(DEFAULT_SOCKET, 30_000, signal))) {
    const log = await tryRun('journalctl', ['-u', 'docker', '-n', '15', '--no-pager'])
    throw fail(`start docker.service: not ready after 30 s\n${log.stdout}`)
  }
  return false
}

const notRunningError = (): SetupError => {
  if (isInstalled('dockerd')) {
    return fail(
      'the Docker engine is installed but not running: start it (sudo systemctl start docker), or run this as root',
    )
  }
  return fail('there is no Docker engine: run this as root to have it installed, or install it')
}

/** Installs the engine if it is missing, and starts it. Returns whether we have to stop it. */
const bringUp = async (
  { step }: Steps,
  purpose: EnginePurpose,
  signal: AbortSignal,
): Promise<boolean> => {
  if (!isRoot()) throw notRunningError()
  if (!isInstalled('dockerd')) {
    await step('install Docker from the distribution', (note) => install(note, signal))
    // The package may have started it.
    if (await awaitReady(DEFAULT_SOCKET, 3_000, signal)) return false
  }
  return step('start Docker', () => start(purpose, signal))
}

const describe = async (docker: DockerCli): Promise<string> => {
  const version = (await docker(['version', '--format', '{{.Server.Version}}'])).trim()
  return `Docker engine ${version} at ${docker.socket}`
}

/**
 * Ensures a Docker engine: the one that the `docker` command would use, or as root the distribution's,
 * installed and started. `isOurs` means that this project started it for `purpose`.
 */
export const ensureEngine = async (
  steps: Steps,
  purpose: EnginePurpose,
  signal: AbortSignal,
): Promise<{ docker: DockerCli; isOurs: boolean }> => {
  const host = await findEngineHost(process.env)
  if (!host.startsWith('unix://')) {
    const message = `the engine at ${host} is not on this machine; nodes need its socket here`
    throw fail(`${message} (unset DOCKER_HOST, or docker context use default)`)
  }
  const socket = host.slice('unix://'.length)
  const state = await probeEngine(socket)
  // An engine left by a killed run counts as ours too.
  let isOurs = (await findDockerdPid(dockerdConfig(purpose))) !== undefined
  if (state.type === 'denied') {
    const message = `permission denied for the Docker socket ${socket}: run this as root or join the group`
    throw new SetupError('engine_denied', `${message} of the socket (usually: docker)`)
  }
  if (state.type !== 'ready') {
    const isDefault = [DEFAULT_SOCKET, '/run/docker.sock'].includes(socket)
    if (!isDefault)
      throw fail(`no engine answers at ${socket} (from DOCKER_HOST or docker context)`)
    isOurs = await bringUp(steps, purpose, signal)
  }
  if (!(await hasClient())) {
    if (!isRoot() || !(await hasApt())) throw fail("Docker's client (docker) is not on the PATH")
    await steps.step("install Docker's client", (note) =>
      aptInstall([], { optional: ['docker-cli'], note, signal }),
    )
    if (!(await hasClient())) throw fail("Docker's client (docker) is not on the PATH")
  }
  const docker = createDockerCli(socket)
  steps.print(`ok   ${await describe(docker)}`)
  return { docker, isOurs }
}

/** Stops the engine if it was started for this purpose and nothing else uses it. */
export const stopEngineIfOurs = async (
  docker: DockerCli,
  purpose: EnginePurpose,
  { step, print }: Steps,
): Promise<void> => {
  const config = dockerdConfig(purpose)
  if ((await findDockerdPid(config)) === undefined) return
  if ((await findLockHolder()) !== undefined) {
    print('     the Docker engine keeps running: npm test or npm run bench needs it')
    return
  }
  const others = await dockerLines(docker, ['ps', '-q'])
  if (others.length > 0) {
    print(`     the Docker engine keeps running: ${others.length} other containers need it`)
    return
  }
  await step(`stop the Docker engine that the ${purpose} had started`, () => stopDockerd(config))
}
