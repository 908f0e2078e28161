import { readFile } from 'node:fs/promises'
import { posix } from 'node:path'
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { withHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { CommandError } from '../../lib/command-error.ts'
import { LABEL } from '../../runtime/labels.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import { type LoadedSettings, loadSettings } from '../../spec/node-file/load-settings.ts'
import type { NodeRunSpec } from './docker-run-line.ts'

type ImageSettingsInput = {
  image: string
  /** The node's environment, without SERFNODE_TOKEN_FILE. */
  env: Record<string, string>
  /** A file that is mounted over the image's serfnode.yml. */
  yaml?: { path: string; text: string }
  /** Mount targets in the node. Files below them are not in the image. */
  mounted: readonly string[]
}

const PROJECT_FILE = '/serfnode.yml'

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

/**
 * Loads the settings that a node of `image` will start with, reading serfnode.yml from the image.
 * Throws ConfigError as the node would, but before anything starts.
 */
export const loadImageSettings = async (
  docker: Docker,
  { image, env, yaml, mounted }: ImageSettingsInput,
): Promise<LoadedSettings> => {
  // Docker can read files only from a container, so create one. It is never started.
  const config = {
    Image: image,
    Labels: { [LABEL.helper]: 'reading' },
    HostConfig: { NetworkMode: 'none' },
  }
  return withHelper(docker, { config, removesVolumes: true }, async (id) => {
    const text = yaml?.text ?? (await docker.readFile(id, PROJECT_FILE))
    const path = yaml?.path ?? PROJECT_FILE
    const readFile = async (file: string): Promise<string> => {
      const inNode = posix.join('/', posix.relative(posix.dirname(path), file))
      if (mounted.some((target) => inNode === target || inNode.startsWith(`${target}/`))) return ''
      const content = await docker.readFile(id, inNode)
      if (content !== undefined) return content
      const hint = yaml ? '; only serfnode.yml itself is mounted: build an image with both' : ''
      const reason = `no ${inNode} in image ${image}${hint}`
      throw Object.assign(new Error(reason), { code: 'ENOENT', reason })
    }
    return loadSettings({
      env,
      ...(text !== undefined && { file: { path, text } }),
      readFile,
    })
  })
}
