import { type DockerCli, dockerLines } from '../setup/docker.ts'
import { type Demo, LABEL_DEMO } from './demo.ts'

type DemoContainer = {
  id: string
  isOurs: boolean
  isRunning: boolean
  /** The image's id. */
  image: string
  /** The first published port. */
  port?: number
}

/** Finds a container by name, and whether it belongs to the demo. */
export const findContainer = async (
  docker: DockerCli,
  { mark }: Demo,
  name: string,
): Promise<DemoContainer | undefined> => {
  const [id] = await dockerLines(docker, ['ps', '-aq', '--no-trunc', '--filter', `name=^/${name}$`])
  if (id === undefined) return undefined
  const [details] = JSON.parse(await docker(['inspect', id])) as [
    {
      Image: string
      State: { Running: boolean }
      Config: { Labels?: Record<string, string> }
      HostConfig: { PortBindings?: Record<string, { HostPort: string }[]> }
    },
  ]
  const port = Object.values(details.HostConfig.PortBindings ?? {})[0]?.[0]?.HostPort
  return {
    id,
    isOurs: details.Config.Labels?.[LABEL_DEMO] === mark,
    isRunning: details.State.Running,
    image: details.Image,
    ...(port ? { port: Number(port) } : {}),
  }
}
