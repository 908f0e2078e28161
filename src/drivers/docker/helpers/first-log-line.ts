import type { Docker } from '../client.ts'

const MAX_LINE_LENGTH = 4_096

/**
 * The first line that a container prints on either stream. Undefined if it exits without one, or
 * if the signal aborts.
 */
export const readFirstLogLine = async (
  docker: Pick<Docker, 'logs'>,
  id: string,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const stop = new AbortController()
  let text = ''
  const following = AbortSignal.any([signal, stop.signal])
  for await (const { data } of docker.logs(id, { follow: true, signal: following })) {
    text += data.toString()
    if (!text.includes('\n') && text.length < MAX_LINE_LENGTH) continue
    stop.abort()
    break
  }
  const [line = ''] = text.split('\n')
  return line.trim() === '' ? undefined : line.slice(0, MAX_LINE_LENGTH).trim()
}
