// One exec in the router serves all checks of the tunnel, so that they cost the engine no request.

import { PassThrough } from 'node:stream'
import type { Docker } from '../../drivers/docker/client.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { WIREGUARD_PORT } from './wireguard-config.ts'

export const CHECK_PROGRAM = embedScript('./check-tunnel.pl', import.meta.url)

/** Runs a command of `CHECK_PROGRAM`. Undefined if the router or the engine did not answer. */
export type RunCheck = (...words: readonly (string | number)[]) => Promise<string | undefined>

/** Without any answer for this long, the exec is either unused or stuck. */
const SILENCE_MS = 20_000

/** The exec starts with the first check, and again after it has ended. */
export const createCheckSession = (
  docker: Pick<Docker, 'execStream'>,
  router: string,
  signal: AbortSignal,
): RunCheck => {
  let run: RunCheck | undefined
  return (...words) => {
    run ??= startExec(docker, router, signal, () => {
      run = undefined
    })
    return run(...words)
  }
}

const startExec = (
  docker: Pick<Docker, 'execStream'>,
  router: string,
  signal: AbortSignal,
  onEnd: () => void,
): RunCheck => {
  const stdin = new PassThrough()
  const ended = new AbortController()
  const waiting = new Map<string, (result?: string) => void>()
  const silence = setTimeout(() => ended.abort(), SILENCE_MS).unref()
  let lastId = 0

  const read = async (): Promise<void> => {
    const { output } = await docker.execStream(router, {
      cmd: ['perl', '-e', CHECK_PROGRAM, `${WIREGUARD_PORT}`],
      stdin,
      signal: AbortSignal.any([signal, ended.signal]),
    })
    let rest = ''
    for await (const { stream, data } of output) {
      if (stream !== 'stdout') continue
      silence.refresh()
      const lines = (rest + data.toString()).split('\n')
      rest = lines.pop() ?? ''
      for (const [id = '', result] of lines.map((line) => line.split(' ')))
        waiting.get(id)?.(result === 'error' ? undefined : result)
    }
  }
  void read()
    .catch(() => {
      // The router's supervision reports a router that does not run.
    })
    .then(() => {
      clearTimeout(silence)
      ended.abort()
      onEnd()
      for (const answer of waiting.values()) answer()
    })

  return (...words) =>
    new Promise((resolve) => {
      const id = `${++lastId}`
      const answer = (result?: string): void => {
        clearTimeout(deadline)
        waiting.delete(id)
        resolve(result)
      }
      const deadline = setTimeout(answer, SILENCE_MS).unref()
      waiting.set(id, answer)
      stdin.write(`${[id, ...words].join(' ')}\n`)
    })
}
