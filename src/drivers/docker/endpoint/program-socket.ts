import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { VirtualSocket } from './agent.ts'

const MAX_STDERR_CHARS = 8 << 10

/**
 * A program's stdin and stdout as one socket. If the program fails, `explain` builds the socket's
 * error from the exit code and stderr.
 */
export class ProgramSocket extends VirtualSocket {
  readonly #child: ChildProcessWithoutNullStreams

  constructor(
    child: ChildProcessWithoutNullStreams,
    explain: (code: number | null, stderr: string) => Error,
  ) {
    super()
    this.#child = child
    let stderr = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-MAX_STDERR_CHARS)
    })
    child.stdout.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) child.stdout.pause()
    })
    // The `close` handler reports the real reason.
    child.stdin.on('error', () => {})
    child.on('error', (error) => this.destroy(error))
    child.on('close', (code) => {
      if (code === 0) this.push(null)
      else this.destroy(explain(code, stderr))
    })
  }

  override _read(): void {
    this.#child.stdout.resume()
  }

  override _write(chunk: Buffer, _: string, done: () => void): void {
    // After a write error, wait for the program to exit, which gives the reason.
    this.#child.stdin.write(chunk, (error) => error ?? done())
  }

  override _final(done: () => void): void {
    this.#child.stdin.end(done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#child.kill()
    done(error)
  }

  // An idle socket must not keep the process alive.
  override ref(): this {
    this.#child.ref()
    return this
  }
  override unref(): this {
    this.#child.unref()
    return this
  }
}
