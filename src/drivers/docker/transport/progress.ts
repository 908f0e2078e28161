import { DockerError, type DockerErrorCode } from '../errors.ts'
import { jsonLines } from './json-lines.ts'

const NO_SUCH_IMAGE =
  /manifest unknown|not found|pull access denied|does not exist|no matching manifest/i

/**
 * Yields the progress messages of a pull, load or build. The HTTP status is sent before the outcome is
 * known, so a failure is a message with `errorDetail` or `error`. That is thrown as a DockerError with
 * the code that `classifyError` chooses.
 */
export async function* readProgress(
  bytes: AsyncIterable<Buffer>,
  operation: string,
  classifyError: (message: string) => { code: DockerErrorCode; facts?: Record<string, unknown> },
): AsyncGenerator<Record<string, unknown>, void, undefined> {
  for await (const line of jsonLines(bytes, operation)) {
    yield line
    // Newer engines omit `error`; older ones send only that.
    if (line['error'] === undefined && line['errorDetail'] === undefined) continue
    const message = getErrorMessage(line)
    const { code, facts } = classifyError(message)
    throw new DockerError(code, `${operation}: ${message}`, { facts: { ...facts, message } })
  }
}

/** Whether the engine's message means that the registry does not have the image. */
export const isNoSuchImage = (message: string): boolean => NO_SUCH_IMAGE.test(message)

const getErrorMessage = (line: Record<string, unknown>): string => {
  const detail = (line['errorDetail'] as { message?: unknown } | null | undefined)?.message
  return String(detail || line['error']).trim()
}
