import { type ProcessOptions, run, tryRun } from './run.ts'

/** The `docker` command, bound to one engine. */
export type DockerCli = {
  /** The engine's socket on this machine. */
  socket: string
  /** Returns the output. A failure is an error with the last lines. */
  (args: readonly string[], options?: ProcessOptions): Promise<string>
}

export const createDockerCli = (socket: string): DockerCli => {
  const env = { DOCKER_HOST: `unix://${socket}` }
  const docker = (args: readonly string[], options: ProcessOptions = {}) =>
    run('docker', args, { ...options, env: { ...env, ...options.env } })
  return Object.assign(docker, { socket })
}

/** The image's id, or undefined if the engine does not have it. */
export const imageId = async (docker: DockerCli, name: string): Promise<string | undefined> => {
  // Without a tag, `docker images` would list all tags of the name.
  const tagged = /[:@][^/]*$/.test(name) ? name : `${name}:latest`
  const ids = await docker(['images', '--quiet', '--no-trunc', tagged])
  return ids.split('\n')[0] || undefined
}

/** The value of a label, or undefined if the image or the label is missing. */
export const imageLabel = async (
  docker: DockerCli,
  name: string,
  label: string,
): Promise<string | undefined> => {
  if ((await imageId(docker, name)) === undefined) return undefined
  const format = `{{index .Config.Labels "${label}"}}`
  return (await docker(['image', 'inspect', '--format', format, name])).trim() || undefined
}

/** The non-empty lines of a command's output. */
export const dockerLines = async (docker: DockerCli, args: readonly string[]): Promise<string[]> =>
  (await docker(args)).split('\n').filter((line) => line !== '')

/** Whether the `docker` command is installed. */
export const hasClient = async (): Promise<boolean> => {
  const result = await tryRun('docker', ['--version'], { timeoutMs: 10_000 }).catch(() => undefined)
  return result?.code === 0
}
