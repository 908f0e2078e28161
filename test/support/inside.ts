import { execFile } from 'node:child_process'
import { connectDocker, type Docker } from '../../src/drivers/docker/client.ts'
import type { ContainerInspect } from '../../src/drivers/docker/container-types.ts'
import { type ExecResult, tryDocker } from './docker.ts'

const NAMESPACES = ['--mount', '--uts', '--ipc', '--net', '--pid', '--root', '--wd']
/** For a program, as `docker exec` has it here; and for a call to the engine. */
const [DEADLINE_MS, ENGINE_MS] = [300_000, 60_000]

/** Nodes run as root; a child may have another user, and never has all rights. */
const isNode = ({ Config, State }: ContainerInspect): boolean =>
  State.Running &&
  !Config.User &&
  Config.Labels['io.serfnode.image'] !== undefined &&
  Config.Labels['io.serfnode.child'] === undefined

/**
 * The command line that runs a program in a node as `docker exec` would, but at a tenth of the cost, since
 * the engine takes no part. Undefined when the container is no node that runs.
 */
export const enterNodeCommand = async (
  engine: Pick<Docker, 'inspectContainer'>,
  container: string,
): Promise<string[] | undefined> => {
  const found = await engine.inspectContainer(container).catch(() => undefined) // exec says why
  if (!found || !isNode(found)) return undefined
  const { State, Config } = found
  const variables = [...(Config.Env ?? []), `HOSTNAME=${Config.Hostname}`, 'HOME=/root']
  return ['env', '-i', ...variables, 'nsenter', '--target', `${State.Pid}`, ...NAMESPACES]
}

const engine = connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: ENGINE_MS })

const mayEnter = (): boolean => process.getuid?.() === 0 && process.env['DOCKER_HOST'] === undefined

/** Runs a program in a container; never rejects, so that a test can look at failures. */
export const tryInside = async (container: string, ...command: string[]): Promise<ExecResult> => {
  const into = mayEnter() ? await enterNodeCommand(engine, container) : undefined
  if (!into) return tryDocker(['exec', container, ...command])
  const [program = '', ...args] = [...into, ...command]
  const options = { timeout: DEADLINE_MS, maxBuffer: 16 * 1024 * 1024 }
  return new Promise((resolve) => {
    execFile(program, args, options, (error, stdout, stderr) => {
      const code = error ? (typeof error.code === 'number' ? error.code : 1) : 0
      resolve({ code, stdout, stderr })
    })
  })
}

/** Runs a program in a container, for output; rejects with what it wrote to stderr. */
export const inside = async (container: string, ...command: string[]): Promise<string> => {
  const { code, stdout, stderr } = await tryInside(container, ...command)
  if (code === 0) return stdout.trim()
  throw new Error(`in ${container}: ${command.join(' ')}: exit ${code}: ${stderr || stdout}`)
}
