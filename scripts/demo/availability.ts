import { createServer } from 'node:net'
import { type DockerCli, dockerLines } from '../setup/docker.ts'
import { SetupError } from '../setup/errors.ts'
import type { Demo, DemoNode } from './demo.ts'
import { findContainer } from './find-container.ts'

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(port, () => server.close(() => resolve(true)))
  })

const describePortUser = async (docker: DockerCli, port: number): Promise<string> => {
  const format = ['--format', '{{.Names}}', '--filter', `publish=${port}`]
  const [name] = await dockerLines(docker, ['ps', ...format])
  return name === undefined ? 'another program' : `the container ${name}`
}

/** A free host port for the node, or undefined if it publishes none. */
export const freePort = async (
  docker: DockerCli,
  { name, port }: DemoNode,
): Promise<number | undefined> => {
  if (port === undefined) return undefined
  const { host, step } = port
  const last = step === undefined ? host : host + 9 * step
  for (let candidate = host; candidate <= last; candidate += step ?? 1)
    if (await isFree(candidate)) return candidate
  const problem =
    step === undefined
      ? `port ${host}, which ${name} needs, is in use by ${await describePortUser(docker, host)}`
      : `ports ${host}, ${host + step}, ... are all in use`
  throw new SetupError('not_ready', `${problem}: stop it, then try again`)
}

/** Throws if a container name or a port that the demo needs is used by something else. */
export const checkAvailable = async (docker: DockerCli, demo: Demo): Promise<void> => {
  for (const node of demo.nodes) {
    const container = await findContainer(docker, demo, node.name)
    if (container === undefined) await freePort(docker, node)
    else if (!container.isOurs) {
      const hint = `docker rename ${node.name} OTHER, then try again`
      throw new SetupError(
        'name_taken',
        `a container named ${node.name} is not the demo's: ${hint}`,
      )
    }
  }
}
