import type { BuildProgress, Docker, ImageBuildOptions } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'

type Control = { onProgress: (line: BuildProgress) => void; signal: AbortSignal }

/** The classic builder's own words, as for triggers of a base image; 501 where there is none. */
const asksForBuildkit = (error: unknown): boolean =>
  isDockerError(error) && (/BuildKit/i.test(error.message) || error.facts['status'] === 501)

/**
 * Builds the image. If the classic builder refuses because the build needs BuildKit, it is built again with
 * that, and `context` is called a second time.
 */
export const buildImage = async (
  docker: Docker,
  context: () => AsyncIterable<unknown>,
  options: ImageBuildOptions,
  control: Control,
): Promise<string> => {
  try {
    return await docker.buildImage(context(), options, control)
  } catch (error) {
    if (options.buildkit || !asksForBuildkit(error)) throw error
    return docker.buildImage(context(), { ...options, buildkit: true }, control)
  }
}
