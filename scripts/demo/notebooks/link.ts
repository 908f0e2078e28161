import { type DockerCli, dockerLines } from '../../setup/docker.ts'
import { SetupError } from '../../setup/errors.ts'
import type { RunningNode } from '../demo.ts'
import { serverContainer } from './await-up.ts'

/** The URL of a notebook, with the token that Jupyter generated at its start. */
export const notebookUrl = async (
  docker: DockerCli,
  { name, port }: RunningNode,
  file: string,
): Promise<string> => {
  const lines = await dockerLines(docker, [
    'exec',
    serverContainer(name),
    'jupyter',
    'notebook',
    'list',
  ])
  const [, token] = /token=(\w+)/.exec(lines.join('\n')) ?? []
  if (token === undefined) throw new SetupError('not_ready', `${name} lists no notebook server`)
  return `http://localhost:${port}/notebooks/${file}?token=${token}`
}
