// Kills a command in the middle of its work. The command reaches the engine through a proxy that
// counts its steps: the requests that change something, to the engine or through an exec to a node.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pause } from '../../src/lib/time.ts'

type KillOptions = {
  /** Kills it when it has sent this many steps, before it sees the answer to the last. */
  atStep?: number
  /** Counts only the steps whose bytes match, such as `/\/rename/` or `/"action":"restart"/`. */
  matching?: RegExp
  /** Kills it as soon as this holds. `output` is what it has printed. */
  when?(output: string): boolean | Promise<boolean>
  cwd?: string
  env?: Readonly<Record<string, string>>
  /** The socket of the engine. */
  upstream?: string
}

/** `wasKilled` is false if the command has ended first. `steps` has the first line of each. */
type KilledCommand = { wasKilled: boolean; code: number | null; output: string; steps: string[] }

const READ = /^(GET|HEAD) /
const WRITE = /^(POST|PUT|DELETE) (?!\S*\/(exec|wait|attach)\b)/
const EXEC_START = /^POST \S*\/exec\/\w+\/start/
const POLL_MS = 50

/**
 * Runs a command with DOCKER_HOST set to the proxy, and sends SIGKILL to its process group. A node
 * that the command creates would mount the proxy's socket, so start the node first.
 */
export const killCommand = async (
  [program = '', ...args]: readonly string[],
  { atStep, matching, when, cwd, env, upstream = '/var/run/docker.sock' }: KillOptions,
): Promise<KilledCommand> => {
  const folder = await mkdtemp(join(tmpdir(), 'serfnode-kill-'))
  const socketPath = join(folder, 'docker.sock')
  const steps: string[] = []
  const proxy = createServer({ allowHalfOpen: true }, (client) =>
    relay(client, upstream, (step) => {
      if (matching && !matching.test(step)) return
      if (steps.push(step.slice(0, 200).split('\r\n')[0] ?? '') === atStep) kill()
    }),
  )
  await once(proxy.listen(socketPath), 'listening')

  const child = spawn(program, args, {
    cwd,
    env: { ...process.env, ...env, DOCKER_HOST: `unix://${socketPath}` },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  })
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
  const kill = (): void => {
    if (child.pid && isRunning()) process.kill(-child.pid, 'SIGKILL')
  }
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text
    })
  }
  const killWhenDue = async (): Promise<void> => {
    if (!when) return
    while (isRunning() && !(await when(output))) await pause(POLL_MS)
    kill()
  }
  try {
    await Promise.all([once(child, 'close'), killWhenDue()])
    return { wasKilled: child.signalCode === 'SIGKILL', code: child.exitCode, output, steps }
  } finally {
    kill()
    proxy.close()
    await rm(folder, { recursive: true })
  }
}

const relay = (client: Socket, upstream: string, onStep: (bytes: string) => void): void => {
  const engine = connect({ path: upstream, allowHalfOpen: true })
  let exec: 'requested' | 'attached' | undefined
  client.on('data', (chunk: Buffer) => {
    const bytes = chunk.toString('latin1')
    if (exec === 'attached' ? !READ.test(bytes) : WRITE.test(bytes)) onStep(bytes)
    if (EXEC_START.test(bytes)) exec ??= 'requested'
  })
  engine.on('data', () => {
    exec &&= 'attached'
  })
  for (const [from, to] of [
    [client, engine],
    [engine, client],
  ] as const) {
    from.unref().pipe(to)
    from.on('error', () => to.destroy())
  }
}
