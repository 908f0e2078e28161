import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { Duplex } from 'node:stream'

const SAID_CAP = 8 << 10

/**
 * The input and output of a program as one connection. When the program ends by itself with a
 * failure, `explain` makes the connection's error of its exit code and of what it said on stderr.
 */
export class ProgramSocket extends Duplex {
  readonly #child: ChildProcessWithoutNullStreams

  constructor(
    child: ChildProcessWithoutNullStreams,
    explain: (code: number | null, said: string) => Error,
  ) {
    super()
    this.#child = child
    let said = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      said = (said + text).slice(-SAID_CAP)
    })
    child.stdout.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) child.stdout.pause()
    })
    // Its end says why.
    child.stdin.on('error', () => {})
    child.on('error', (error) => this.destroy(error))
    child.on('close', (code) => {
      if (code === 0) this.push(null)
      else this.destroy(explain(code, said))
    })
  }

  override _read(): void {
    this.#child.stdout.resume()
  }

  override _write(chunk: Buffer, _: string, done: () => void): void {
    // After an error the connection waits for the end of the program, which has the reason.
    this.#child.stdin.write(chunk, (error) => error ?? done())
  }

  override _final(done: () => void): void {
    this.#child.stdin.end(done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#child.kill()
    done(error)
  }

  // What node:http asks of a connection besides; an idle one must not hold the process.
  setTimeout(): this {
    return this
  }
  setKeepAlive(): this {
    return this
  }
  setNoDelay(): this {
    return this
  }
  ref(): this {
    this.#child.ref()
    return this
  }
  unref(): this {
    this.#child.unref()
    return this
  }
}
