import { readFile } from 'node:fs/promises'
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import type { LoadedSettings } from '../../spec/node-file/load-settings.ts'
import type { NodeRunSpec } from './docker-run-line.ts'
import { loadImageSettings } from './image-settings.ts'

const readYaml = async (path: string | undefined) => {
  if (path === undefined) return undefined
  try {
    return { path, text: await readFile(path, 'utf8') }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    throw new CommandError('usage', `read ${path}: ${code === 'ENOENT' ? 'no such file' : code}`)
  }
}

const parseEnvEntries = (entries: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    entries.map((entry): [string, string] => {
      const [name = '', ...value] = entry.split('=')
      return [name, value.join('=')]
    }),
  )

/**
 * Loads and validates the settings that `node` will start with. Throws ConfigError as the node
 * would.
 */
export const checkNode = async (
  docker: Docker,
  node: NodeRunSpec,
  imageEnv: string[],
): Promise<LoadedSettings> => {
  const env = { ...parseEnvEntries(imageEnv), ...parseEnvEntries(node.env) }
  // The token file is mounted, so only the running node can read it.
  delete env['SERFNODE_TOKEN_FILE']
  const yaml = await readYaml(node.yaml)
  const mounted = node.volumes.map((volume) => parseBind(volume).target)
  return loadImageSettings(docker, { image: node.image, env, mounted, ...(yaml && { yaml }) })
}

/** Throws CommandError `usage` unless the image is based on the Serfnode image. */
export const assertNodeImage = (name: string, { Config }: ImageInspect): void => {
  if (Config.Labels[LABEL.image] !== undefined) return
  throw new CommandError(
    'usage',
    `start a node from ${name}: this image is not based on the image serfnode`,
    {
      hint: 'create a project with "serfnode init", name your image in its serfnode.yml, and build it with: serfnode build -t NAME',
    },
  )
}
