import { statSync } from 'node:fs'
import { sumBy } from 'es-toolkit'
import type { BuildProgress, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { MEGABYTE } from '../../drivers/docker/transfer/streams.ts'
import { stableHash } from '../../lib/hash.ts'
import { truncate } from '../../lib/terminal/text-width.ts'
import { CONTENT_LABEL, readBuildIdentity } from './build-identity.ts'
import { buildImage, explainFailedStep } from './build-image.ts'
import { listImageFiles, listNodeFiles, packImageFiles } from './image-files.ts'
import type { Arch, NodeRuntimeFiles } from './node-runtime.ts'

/** The label that holds the hash of an image's inputs. */
export const INPUTS_LABEL = 'io.serfnode.inputs'

/** One step is a script of forty lines. */
const MAX_STEP_LENGTH = 80

type BaseImageSpec = {
  name: string
  /** A checkout with its bundles, or an installed package. */
  root: string
  /** The Debian image to build on, which must exist on the engine. */
  base: string
  arch: Arch
  node: NodeRuntimeFiles
  /** Set only when building for a platform other than the engine's. */
  platform?: string
  /** Builds in any case, and installs the packages again. */
  noCache?: boolean
}

/**
 * Builds the base image of all nodes, unless the image of this name was built from the same inputs.
 * `inputs` in the result is their hash.
 */
export const buildBaseImage = async (
  docker: Docker,
  { name, root, base, arch, node, platform, noCache = false }: BaseImageSpec,
  { note, signal }: { note: (step: string) => void; signal: AbortSignal },
): Promise<{ built: boolean; inputs: string }> => {
  const files = await listImageFiles(root)
  const baseId = (await docker.inspectImage(base))?.Id ?? base
  const { version, content } = await readBuildIdentity(root)
  const inputs = stableHash([version, content, baseId, arch])
  const previous = await docker.inspectImage(name)
  if (!noCache && previous?.Config.Labels[INPUTS_LABEL] === inputs) return { built: false, inputs }
  const contextFiles = [...files, ...listNodeFiles(node)]
  const context = () => packImageFiles(contextFiles)
  const total = Math.ceil(sumBy(contextFiles, ({ path }) => statSync(path).size) / MEGABYTE)
  const noteSent = (megabytes: number): void =>
    note(`sending Node.js and Serfnode to the engine: ${megabytes} of about ${total} MB`)
  const options = {
    tag: name,
    noCache,
    buildArgs: { BASE: base, VERSION: version },
    labels: { [INPUTS_LABEL]: inputs, [CONTENT_LABEL]: content },
    ...(platform !== undefined && { platform }),
  }
  let stepOutput = ''
  const onProgress = ({ stream = '', sentMegabytes }: BuildProgress): void => {
    if (sentMegabytes !== undefined) noteSent(sentMegabytes)
    const isStep = /^Step \d/.test(stream)
    if (isStep) note(truncate(stream.trimEnd(), MAX_STEP_LENGTH))
    stepOutput = isStep ? '' : stepOutput + stream
  }
  noteSent(0)
  await buildImage(docker, context, options, { onProgress, signal }).catch((error: unknown) => {
    throw explainFailedStep(error, stepOutput)
  })
  if (previous) await removeReplaced(docker, previous.Id)
  return { built: true, inputs }
}

/** Removes the previous image, now untagged. Docker keeps it while containers use it. */
export const removeReplaced = async (docker: Docker, id: string): Promise<void> => {
  const image = await docker.inspectImage(id)
  if (image === undefined || image.RepoTags.length > 0) return
  await docker.removeImage(id).catch((error: unknown) => {
    if (!isDockerError(error)) throw error
  })
}
