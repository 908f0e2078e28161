// Starting an exec costs the engine more than the `apply` script takes, and an `up` changes the
// router several times. So one exec serves all changes that follow each other closely.
import { PassThrough } from 'node:stream'
import type { Docker } from '../../drivers/docker/client.ts'
import { NetworkError } from '../errors.ts'
import { ROUTER_SCRIPTS } from './router-container.ts'

export type ApplySession = {
  /** Runs the script and returns its output. Call it again only after it has settled. */
  apply(input: string): Promise<string>
  /** The next call starts a new exec. */
  close(): void
}

const IDLE_MS = 3_000
const TIMEOUT_MS = 30_000
const EXIT_LINE = /\n#exit (\d+)\n$/

export const createApplySession = (
  docker: Pick<Docker, 'execStream'>,
  name: string,
  signal: AbortSignal,
): ApplySession => {
  let exec: ReturnType<typeof startExec> | undefined
  let timer: NodeJS.Timeout | undefined

  const close = (): void => {
    clearTimeout(timer)
    exec?.end()
    exec = undefined
  }
  const closeAfter = (ms: number): void => {
    clearTimeout(timer)
    timer = setTimeout(close, ms).unref()
  }

  const apply = async (input: string): Promise<string> => {
    const startedAt = performance.now()
    closeAfter(TIMEOUT_MS)
    exec ??= startExec(docker, name, signal)
    try {
      const response = await exec.request(input)
      const output = response.replace(EXIT_LINE, '')
      const code = EXIT_LINE.exec(response)?.[1]
      if (code !== '0') throw toError(name, output, describeEnd(code, startedAt))
      closeAfter(IDLE_MS)
      return output
    } catch (error) {
      close()
      throw error
    }
  }

  return { apply, close }
}

const startExec = (docker: Pick<Docker, 'execStream'>, name: string, signal: AbortSignal) => {
  const stdin = new PassThrough()
  const ended = new AbortController()
  const started = docker
    .execStream(name, {
      cmd: [`${ROUTER_SCRIPTS}/apply-each`],
      stdin,
      signal: AbortSignal.any([signal, ended.signal]),
    })
    .then(({ output }) => output[Symbol.asyncIterator]())

  /** The response lacks its exit line if the exec has ended first. */
  const request = async (input: string): Promise<string> => {
    stdin.write(`${Buffer.byteLength(input)}\n${input}`)
    const chunks = await started
    let response = ''
    while (!EXIT_LINE.test(response)) {
      const { done, value } = await chunks.next()
      if (done) break
      response += value.data.toString()
    }
    return response
  }

  return { request, end: (): void => ended.abort() }
}

const describeEnd = (code: string | undefined, startedAt: number): string =>
  code === undefined
    ? `it did not finish in ${Math.round((performance.now() - startedAt) / 1000)} s`
    : `exit code ${code}`

/** `end` is the reason if the script has printed none. */
const toError = (name: string, output: string, end: string): NetworkError => {
  const lines = output.split('\n').filter((line) => line && !/^(key|tunnel-problem) /.test(line))
  const [reason = end] = lines
  return new NetworkError('router', `${name} could not be configured: ${reason}`, {
    retryable: true,
  })
}
