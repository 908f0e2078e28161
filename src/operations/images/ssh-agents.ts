// Finds the ssh agents of `build.ssh`. For key files it runs an agent while the build lasts.

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CommandError } from '../../lib/command-error.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { makeSocketFolder } from '../../lib/socket-folder.ts'
import { deadlineSignal } from '../../lib/time.ts'

type AgentRequest = { label: string; env: NodeJS.ProcessEnv; cleanups: (() => unknown)[] }

const AGENT_TIMEOUT_MS = 15_000
const USE_OWN_AGENT = 'load the key into your own agent with ssh-add, and write: ssh: [default]'

/** Sends the key on standard input, since ssh-add refuses a file that others may read. */
const addKey = async (path: string, socket: string, { label, env }: AgentRequest) => {
  const key = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    throw new CommandError('usage', `${label}: read ${path}: ${error.code}`)
  })
  const adding = promisify(execFile)('ssh-add', ['-'], {
    // A passphrase prompt would be lost in the build's output, so it fails at once.
    env: { ...env, SSH_AUTH_SOCK: socket, SSH_ASKPASS: 'false', SSH_ASKPASS_REQUIRE: 'force' },
    timeout: AGENT_TIMEOUT_MS,
  })
  // If ssh-add ends before it has read the key, its exit code says so.
  adding.child.stdin?.on('error', () => {}).end(key)
  await adding.catch(() => {
    const message = `${label}: ${path} is not a private key without a passphrase`
    throw new CommandError('usage', message, { hint: USE_OWN_AGENT })
  })
}

/** The agent runs `cat` and ends with it, so it does not outlive this process even after a kill. */
const startAgent = async (keys: readonly string[], request: AgentRequest): Promise<string> => {
  const { label, env, cleanups } = request
  const folder = await makeSocketFolder()
  cleanups.push(() => rm(folder, { recursive: true, force: true }))
  const socket = join(folder, 'agent')
  const command = ['-a', socket, 'sh', '-c', embedScript('./hold-agent.sh', import.meta.url)]
  const agent = spawn('ssh-agent', command, { env, stdio: ['pipe', 'pipe', 'ignore'] })
  cleanups.push(() => agent.stdin.destroy())
  try {
    await once(agent, 'spawn')
    await once(agent.stdout, 'data', { signal: deadlineSignal(AGENT_TIMEOUT_MS) })
  } catch (cause) {
    const hint = "a key file needs OpenSSH's client on this machine"
    throw new CommandError('failed', `${label}: start ssh-agent`, { cause, hint })
  }
  for (const key of keys) await addKey(key, socket, request)
  return socket
}

const isSocket = async (path: string): Promise<boolean> =>
  (await stat(path).catch(() => undefined))?.isSocket() ?? false

const findAgent = async (paths: readonly string[], request: AgentRequest): Promise<string> => {
  const [first = request.env['SSH_AUTH_SOCK'] ?? ''] = paths
  if (await isSocket(first)) return first
  if (paths.length > 0) return startAgent(paths, request)
  throw new CommandError('usage', `${request.label}: SSH_AUTH_SOCK names no running ssh agent`, {
    hint: 'start one with: eval $(ssh-agent); ssh-add. Or name a key: ssh: [default=PATH]',
  })
}

/** Runs `work` with the socket for each entry, which is `ID`, `ID=SOCKET` or `ID=KEY[,KEY...]`. */
export const withSshAgents = async <Result>(
  entries: readonly string[],
  { service, env }: { service: string; env: NodeJS.ProcessEnv },
  work: (agents: Map<string, string>) => Promise<Result>,
): Promise<Result> => {
  const cleanups: AgentRequest['cleanups'] = []
  try {
    const agents = new Map<string, string>()
    for (const entry of entries) {
      const [id = '', paths = ''] = entry.split(/=(.*)/s)
      const request = { label: `${service}: build.ssh.${id}`, env, cleanups }
      agents.set(id, await findAgent(paths.split(',').filter(Boolean), request))
    }
    return await work(agents)
  } finally {
    for (const cleanup of cleanups.reverse()) await cleanup()
  }
}
