import { stripVTControlCharacters } from 'node:util'
import { hasCause } from '../../drivers/docker/causes.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { truncate } from '../../lib/terminal/text-width.ts'
import { redactUrls } from '../build/build-output.ts'

const MAX_LINES = 6
const MAX_STEP_LENGTH = 60
const DOWNLOAD_FAILURE = /^[EW]: Failed to fetch .*/m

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
