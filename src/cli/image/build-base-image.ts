import type { BuildProgress, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { VERSION } from '../../lib/version.ts'
import { buildImage } from './build-image.ts'
import { hashImageInputs, listImageFiles, packImageFiles } from './image-files.ts'
import { type Arch, readNodePin } from './node-runtime.ts'

/** The label with the hash of all that went into an image. */
export const INPUTS_LABEL = 'io.serfnode.inputs'

export type BaseImageSpec = {
  name: string
  /** A checkout with its bundles, or an installed package. */
  root: string
  /** The Debian image to build on; the engine has it. */
  base: string
  arch: Arch
  /** Node's binary on this machine. */
  node: string
  /** Given when it is not the engine's own. */
  platform?: string
}

/**
 * Builds the image that nodes are made of, unless the one of this name was made from the same. `inputs`
 * is the hash of what it is made from.
 */
export const buildBaseImage = async (
  docker: Docker,
  { name, root, base, arch, node, platform }: BaseImageSpec,
  { note, signal }: { note: (step: string) => void; signal: AbortSignal },
): Promise<{ built: boolean; inputs: string }> => {
  const files = await listImageFiles(root)
  const under = (await docker.inspectImage(base))?.Id ?? base
  const inputs = await hashImageInputs(files, [under, await readNodePin(root), arch, VERSION])
  const before = await docker.inspectImage(name)
  if (before?.Config.Labels[INPUTS_LABEL] === inputs) return { built: false, inputs }
  const context = () => packImageFiles([...files, { path: node, name: 'node', mode: 0o755 }])
  const options = {
    tag: name,
    buildArgs: { BASE: base, VERSION },
    labels: { [INPUTS_LABEL]: inputs },
    ...(platform !== undefined && { platform }),
  }
  const onProgress = ({ stream = '' }: BuildProgress): void => {
    if (/^Step \d/.test(stream)) note(stream.trimEnd())
  }
  await buildImage(docker, context, options, { onProgress, signal })
  if (before) await removeReplaced(docker, before.Id)
  return { built: true, inputs }
}

/** The image of before has lost its name. While containers use it, it stays. */
const removeReplaced = async (docker: Docker, id: string): Promise<void> => {
  const found = await docker.inspectImage(id)
  if (found === undefined || found.RepoTags.length > 0) return
  await docker.removeImage(id).catch((error: unknown) => {
    if (!isDockerError(error)) throw error
  })
}
