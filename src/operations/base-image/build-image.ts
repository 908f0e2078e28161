import { stripVTControlCharacters } from 'node:util'
import { hasCause, parseBuildError } from '../../drivers/docker/causes.ts'
import type { BuildProgress, Docker, ImageBuildOptions } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { truncate } from '../../lib/terminal/text-width.ts'
import { redactUrls } from '../build/build-output.ts'

type BuildCallbacks = { onProgress: (line: BuildProgress) => void; signal: AbortSignal }

const MAX_LINES = 6
const MAX_STEP_LENGTH = 60
const DOWNLOAD_FAILURE = /^[EW]: Failed to fetch .*/m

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

/**
 * Explains a failed build of the image `serfnode` with the output of its last step. The engine's
 * own message only repeats the step's script. Other errors are returned unchanged.
 */
export const explainFailedStep = (error: unknown, output: string): unknown => {
  if (!isDockerError(error) || !hasCause(error, 'build-step-failed')) return error
  const text = stripVTControlCharacters(output)
  const lastLines = text
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== '' && !/^ ---> |^Removing intermediate/.test(line))
    .slice(-MAX_LINES)
  // apt goes on after a failed download, and ends with a line for each package that it cannot find.
  const download = DOWNLOAD_FAILURE.exec(text)
  const lines = new Set([...(download ?? []), ...lastLines])
  const step = truncate(String(error.facts['step'] ?? 'a step'), MAX_STEP_LENGTH)
  return new CommandError('failed', redactUrls([`${step} has failed`, ...lines].join('\n  ')), {
    ...(download && {
      hint: "the build installs Debian's packages: check that containers on this engine have DNS and reach that server",
    }),
  })
}
