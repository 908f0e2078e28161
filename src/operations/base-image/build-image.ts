import { hasCause, parseBuildError } from '../../drivers/docker/causes.ts'
import type { BuildProgress, Docker, ImageBuildOptions } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'

type BuildCallbacks = { onProgress: (line: BuildProgress) => void; signal: AbortSignal }

/**
 * The classic builder names BuildKit in its error, as for ONBUILD triggers; an engine without that
 * builder answers 501.
 */
const requiresBuildkit = (error: unknown): boolean =>
  isDockerError(error) && (hasCause(error, 'needs-buildkit') || error.facts['status'] === 501)

/** BuildKit pulls the image of a `# syntax=` line before the first step. The classic builder ignores it. */
const lacksFrontend = (error: unknown): boolean =>
  isDockerError(error) &&
  error.facts['step'] === undefined &&
  parseBuildError(error.message).namesFrontend

/**
 * Builds an image. If the chosen builder cannot and the other one may, retries with that and calls
 * `context` a second time.
 */
export const buildImage = async (
  docker: Docker,
  context: () => AsyncIterable<unknown>,
  options: ImageBuildOptions,
  control: BuildCallbacks,
): Promise<string> => {
  try {
    return await docker.buildImage(context(), options, control)
  } catch (error) {
    if (options.buildkit === 'if-available' && lacksFrontend(error))
      return docker.buildImage(context(), { ...options, buildkit: false }, control)
    if (options.buildkit || !requiresBuildkit(error)) throw error
    return docker.buildImage(context(), { ...options, buildkit: true }, control)
  }
}
