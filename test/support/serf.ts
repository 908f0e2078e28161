import { type ChildProcess, spawn } from 'node:child_process'
import { access, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually } from './eventually.ts'
import { randomPort } from './free-port.ts'

type StartSerfOptions = {
  /** Defaults to a unique name. */
  name?: string
  tags?: Record<string, string>
  /** Serf's `rpc_auth`. */
  authKey?: string
  /** Base64 of 16, 24 or 32 bytes. */
  encryptKey?: string
  /** Defaults to `local`, the fastest. */
  profile?: 'lan' | 'wan' | 'local'
  /** Any other key of Serf's configuration file. */
  config?: Record<string, unknown>
}

export type RunningSerf = {
  name: string
  pid: number
  rpcPort: number
  /** Its gossip address, which others join. */
  address: string
  log: () => string
  kill: (signal?: NodeJS.Signals) => void
  exited: Promise<{ code: number | null; signal: NodeJS.Signals | null }>
  [Symbol.asyncDispose]: () => Promise<void>
}

/** The Serf binary of the image, which the test runner copies to the cache. */
const serfBinary = (): string =>
  process.env['SERF_BINARY'] ?? join(import.meta.dirname, '../../.cache/serf/serf')

/** Starts a real Serf agent on loopback and waits until it runs. It dies with this process. */
export const startSerf = async (options: StartSerfOptions = {}): Promise<RunningSerf> => {
  await access(serfBinary()).catch((cause) => {
    throw new Error(`no serf at ${serfBinary()}: npm test puts it there`, { cause })
  })
  // A free port cannot be reserved for another process, so retry with other ports after a clash.
  for (let attempt = 0; ; attempt += 1) {
    const started = await tryStart(options)
    if ('serf' in started) return started.serf
    if (attempt === 5 || !/address already in use/.test(started.log)) {
      throw new Error(`serf exited at once:\n${started.log}`)
    }
  }
}

const tryStart = async (
  options: StartSerfOptions,
): Promise<{ serf: RunningSerf } | { log: string }> => {
  const [gossipPort, rpcPort] = [randomPort(), randomPort()]
  const name = options.name ?? `test-${gossipPort}-${rpcPort}`
  const directory = await mkdtemp(join(tmpdir(), 'serfnode-test-serf-'))
  const file = join(directory, 'config.json')
  const config = {
    node_name: name,
    bind: `127.0.0.1:${gossipPort}`,
    rpc_addr: `127.0.0.1:${rpcPort}`,
    rpc_auth: options.authKey,
    encrypt_key: options.encryptKey,
    tags: options.tags,
    profile: options.profile ?? 'local',
    log_level: 'debug',
    ...options.config,
  }
  await writeFile(file, JSON.stringify(config), { mode: 0o600 })

  const args = ['--pdeathsig', 'KILL', serfBinary(), 'agent', `-config-file=${file}`]
  // In UTC, as in a node.
  const env = { ...process.env, TZ: 'UTC' }
  const child = spawn('setpriv', args, { stdio: ['ignore', 'pipe', 'pipe'], env })
  let log = ''
  const append = (chunk: Buffer) => {
    log += chunk
  }
  child.stdout.on('data', append)
  child.stderr.on('data', append)
  const exited = waitForExit(child)
  try {
    await eventually(() => {
      if (child.exitCode === null && !log.includes('Serf agent running')) {
        throw new Error(`serf is not running yet:\n${log}`)
      }
    })
  } finally {
    await rm(directory, { recursive: true })
  }
  if (child.exitCode !== null) {
    // Its last output may still be in the pipe.
    await exited
    return { log }
  }
  return {
    serf: {
      name,
      pid: child.pid!,
      rpcPort,
      address: `127.0.0.1:${gossipPort}`,
      log: () => log,
      kill: (signal = 'SIGKILL') => {
        child.kill(signal)
      },
      exited,
      [Symbol.asyncDispose]: async () => {
        child.kill('SIGKILL')
        await exited
      },
    },
  }
}

const waitForExit = (child: ChildProcess): RunningSerf['exited'] =>
  new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code, signal) => resolve({ code, signal }))
  })
