import { type Inputs, useEffect, useState } from 'preact/hooks'

/** `serfnode open` has answered, and said no. */
export class Refusal extends Error {}

const post = async (path: string, body: object, signal?: AbortSignal): Promise<Response> => {
  const headers = {
    'content-type': 'application/json',
    authorization: `Bearer ${localStorage.getItem('session')}`,
  }
  const answer = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body), signal })
  if (!answer.ok) throw new Refusal((await answer.json()).detail)
  return answer
}

export const ask = async <T>(path: string, body: object, signal?: AbortSignal): Promise<T> =>
  (await post(path, body, signal)).json()

/** Each line of a stream. */
export async function* follow<T>(
  path: string,
  body: object,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const reader = (await post(path, body, signal))
    .body!.pipeThrough(new TextDecoderStream())
    .getReader()
  let rest = ''
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    const lines = (rest + piece.value).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield JSON.parse(line)
  }
}

/** Changes the code in the address for a session. With a bad one, the session of before stays. */
export const enter = async (): Promise<void> => {
  const code = /^#code=(.+)/.exec(location.hash)?.[1]
  if (!code) return
  history.replaceState(null, '', '/')
  const found = await ask<{ session: string }>('/session', { code }).catch(() => undefined)
  if (found) localStorage.setItem('session', found.session)
}

/** What `read` gives, anew after each such event. */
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

/** Runs `work` again `ms` after each end or failure, while the page can be seen. */
export const useRepeated = (
  ms: number,
  work: (signal: AbortSignal) => Promise<void>,
  inputs: Inputs,
): void => {
  const isHidden = useEvent('visibilitychange', () => document.hidden)
  useEffect(() => {
    const end = new AbortController()
    const run = async (): Promise<void> => {
      if (isHidden || end.signal.aborted) return
      // That nothing answers is shown once, at the top.
      await work(end.signal).catch(() => {})
      setTimeout(run, ms)
    }
    void run()
    return () => end.abort()
  }, [isHidden, ...inputs])
}
