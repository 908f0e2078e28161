import { posix } from 'node:path'
import type { Docker } from '../../drivers/docker/client.ts'
import { withHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { LABEL } from '../../runtime/labels.ts'
import { type LoadedSettings, loadSettings } from '../../spec/node-file/load-settings.ts'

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
