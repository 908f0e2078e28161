import type { BuildProgress, Docker, ImageBuildOptions } from '../../drivers/docker/client.ts'
import { addText, packWith } from '../tar-entries.ts'
import { buildImage, explainFailedStep } from './build-image.ts'

/** Builds a Dockerfile that needs no other file. Its output is shown only if it fails. */
export const buildFromText = async (
  docker: Docker,
  dockerfile: string,
  options: ImageBuildOptions,
  signal: AbortSignal,
): Promise<void> => {
  const context = () => packWith((tar) => addText(tar, { name: 'Dockerfile' }, dockerfile))
  let output = ''
  const onProgress = ({ stream = '' }: BuildProgress): void => {
    output += stream
  }
  await buildImage(docker, context, options, { onProgress, signal }).catch((error: unknown) => {
    throw explainFailedStep(error, output)
  })
}
