import type { Docker } from '../docker/client.ts'

const LONGEST = 4_096

/**
 * The first line that a container prints, on either stream; undefined when it ends without one or
 * when the signal aborts.
 */
export const readFirstLogLine = async (
  docker: Pick<Docker, 'logs'>,
  id: string,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const enough = new AbortController()
  let text = ''
  const either = AbortSignal.any([signal, enough.signal])
  for await (const { data } of docker.logs(id, { follow: true, signal: either })) {
    text += data.toString()
    if (!text.includes('\n') && text.length < LONGEST) continue
    enough.abort()
    break
  }
  const [line = ''] = text.split('\n')
  return line.trim() === '' ? undefined : line.slice(0, LONGEST).trim()
}
