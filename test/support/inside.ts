import { execFile } from 'node:child_process'
import { connectDocker, type Docker } from '../../src/drivers/docker/client.ts'
import type { ContainerInspect } from '../../src/drivers/docker/container-types.ts'
import { type ExecResult, tryDocker } from './docker.ts'

const NAMESPACES = ['--mount', '--uts', '--ipc', '--net', '--pid', '--root', '--wd']
/** Timeouts for a program, the same as for `docker exec` here, and for a request to the engine. */
const [PROGRAM_TIMEOUT_MS, ENGINE_TIMEOUT_MS] = [300_000, 60_000]

/** Nodes run as root. A child may have another user, and never has all capabilities. */
const isNode = ({ Config, State }: ContainerInspect): boolean =>
  State.Running &&
  !Config.User &&
  Config.Labels['io.serfnode.image'] !== undefined &&
  Config.Labels['io.serfnode.child'] === undefined

/**
 * The command prefix that runs a program in a node like `docker exec`, but at a tenth of the cost, because the
 * engine is not involved. Undefined if the container is not a running node.
 */
export const enterNodeCommand = async (
  engine: Pick<Docker, 'inspectContainer'>,
  container: string,
): Promise<string[] | undefined> => {
  const inspected = await engine.inspectContainer(container).catch(() => undefined) // docker exec reports the error
  if (!inspected || !isNode(inspected)) return undefined
  const { State, Config } = inspected
  const variables = [...(Config.Env ?? []), `HOSTNAME=${Config.Hostname}`, 'HOME=/root']
  return ['env', '-i', ...variables, 'nsenter', '--target', `${State.Pid}`, ...NAMESPACES]
}

const engine = connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: ENGINE_TIMEOUT_MS })

const mayEnter = (): boolean => process.getuid?.() === 0 && process.env['DOCKER_HOST'] === undefined

/** Runs a program in a container. Never rejects, so that a test can inspect failures. */
export const tryInside = async (container: string, ...command: string[]): Promise<ExecResult> => {
  const prefix = mayEnter() ? await enterNodeCommand(engine, container) : undefined
  if (!prefix) return tryDocker(['exec', container, ...command])
  const [program = '', ...args] = [...prefix, ...command]
  const options = { timeout: PROGRAM_TIMEOUT_MS, maxBuffer: 16 * 1024 * 1024 }
  return new Promise((resolve) => {
    execFile(program, args, options, (error, stdout, stderr) => {
      const code = error ? (typeof error.code === 'number' ? error.code : 1) : 0
      resolve({ code, stdout, stderr })
    })
  })
}

/** Runs a program in a container and returns its trimmed output. Rejects with its stderr. */
export const inside = async (container: string, ...command: string[]): Promise<string> => {
  const { code, stdout, stderr } = await tryInside(container, ...command)
  if (code === 0) return stdout.trim()
  throw new Error(`in ${container}: ${command.join(' ')}: exit ${code}: ${stderr || stdout}`)
}
