import { Readable } from 'node:stream'
import { pack } from 'tar-stream'
import type { BuildProgress, Docker, ImageBuildOptions } from '../../drivers/docker/client.ts'
import { buildImage } from './build-image.ts'
import { explainFailedStep } from './explain-failed-step.ts'

/** Builds a Dockerfile that needs no other file. Its output is shown only if it fails. */
export const buildFromText = async (
  docker: Docker,
  dockerfile: string,
  options: ImageBuildOptions,
  signal: AbortSignal,
): Promise<void> => {
  const context = (): Readable => {
    const tar = pack()
    tar.entry({ name: 'Dockerfile' }, dockerfile)
    tar.finalize()
    return Readable.from(tar)
  }
  let output = ''
  const onProgress = ({ stream = '' }: BuildProgress): void => {
    output += stream
  }
  await buildImage(docker, context, options, { onProgress, signal }).catch((error: unknown) => {
    throw explainFailedStep(error, output)
  })
}
