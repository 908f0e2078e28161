import { type Inputs, useEffect, useState } from 'preact/hooks'
import { replaceUtcTimes } from '../format.ts'
import { formatDateTime } from './components.tsx'

/** `serfnode open` responded with an error status. */
export class RejectedRequestError extends Error {}

const parse = <T>(json: string): T => replaceUtcTimes(JSON.parse(json), formatDateTime) as T

const post = async (path: string, body: object, signal?: AbortSignal): Promise<Response> => {
  const headers = {
    'content-type': 'application/json',
    authorization: `Bearer ${localStorage.getItem('session')}`,
  }
  const response = await fetch(path, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
    signal,
  }).catch((cause: unknown) => {
    throw new Error('serfnode open has exited or cannot be reached', { cause })
  })
  if (!response.ok)
    throw new RejectedRequestError(parse<{ detail: string }>(await response.text()).detail)
  return response
}

export const postJson = async <T>(path: string, body: object, signal?: AbortSignal): Promise<T> =>
  parse(await (await post(path, body, signal)).text())

/** Yields each line of an NDJSON response. */
export async function* streamJson<T>(
  path: string,
  body: object,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const reader = (await post(path, body, signal))
    .body!.pipeThrough(new TextDecoderStream())
    .getReader()
  let rest = ''
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield parse(line)
  }
}

/** Exchanges the code in the address for a session. If the code is invalid, the old session stays. */
export const logIn = async (): Promise<void> => {
  const code = /^#code=(.+)/.exec(location.hash)?.[1]
  if (!code) return
  history.replaceState(null, '', '/')
  const result = await postJson<{ session: string }>('/session', { code }).catch(() => undefined)
  if (result) localStorage.setItem('session', result.session)
}

/** The value of `read`, updated at each `event` on the window. */
export const useEvent = <T>(event: string, read: () => T): T => {
  const [value, setValue] = useState(read)
  useEffect(() => {
    const update = () => setValue(read())
    update()
    addEventListener(event, update)
    return () => removeEventListener(event, update)
  }, [event])
  return value
}

/** Runs `task` again `ms` after it finishes or fails, while the tab is visible. */
export const usePolling = (
  ms: number,
  task: (signal: AbortSignal) => Promise<void>,
  inputs: Inputs,
): void => {
  const isHidden = useEvent('visibilitychange', () => document.hidden)
  useEffect(() => {
    const controller = new AbortController()
    const run = async (): Promise<void> => {
      if (isHidden || controller.signal.aborted) return
      // A lost connection is reported once, in the summary.
      await task(controller.signal).catch(() => {})
      setTimeout(run, ms)
    }
    void run()
    return () => controller.abort()
  }, [isHidden, ...inputs])
}
