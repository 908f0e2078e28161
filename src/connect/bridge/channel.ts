import { VirtualSocket } from '../../drivers/docker/endpoint/agent.ts'
import { noAnswer } from '../api/node-error.ts'
import { FRAME, type Frame, MAX_FRAME_BYTES, WINDOW_BYTES } from './frames.ts'

type Send = (type: number, data?: Buffer) => void

/** One connection to the control socket or a port, among the others of its bridge. */
export class BridgeChannel extends VirtualSocket {
  readonly #send: Send
  /** The bytes in each direction that are not acknowledged yet. */
  #sent = 0
  #received = 0
  #resumeWriting: (() => void) | undefined
  #isClosed = false

  constructor(send: Send) {
    super({ allowHalfOpen: false })
    this.#send = send
    send(FRAME.open)
  }

  receive({ type, data }: Frame): void {
    if (type === FRAME.data) {
      this.#received += data.length
      this.push(data)
    } else if (type === FRAME.ack) this.#sent -= Number(data.toString())
    else if (type === FRAME.open) this.emit('connect')
    else if (data.length > 0) this.destroy(noAnswer('agent-down', data.toString()))
    else {
      this.#isClosed = true
      this.push(null)
    }
    this.#resumeIfWritable()
  }

  /** The bridge has ended. What has arrived completely stays readable. */
  fail(error: Error): void {
    if (!this.#isClosed) this.destroy(error)
  }

  #resumeIfWritable(): void {
    if (this.#sent >= WINDOW_BYTES && !this.#isClosed) return
    const resume = this.#resumeWriting
    this.#resumeWriting = undefined
    resume?.()
  }

  override _read(): void {
    if (this.#received < WINDOW_BYTES / 4) return
    this.#send(FRAME.ack, Buffer.from(`${this.#received}`))
    this.#received = 0
  }

  override _write(chunk: Buffer, _: string, done: () => void): void {
    for (let start = 0; start < chunk.length && !this.#isClosed; start += MAX_FRAME_BYTES)
      this.#send(FRAME.data, chunk.subarray(start, start + MAX_FRAME_BYTES))
    this.#sent += chunk.length
    this.#resumeWriting = done
    this.#resumeIfWritable()
  }

  override _final(done: () => void): void {
    this.#send(FRAME.end)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#send(FRAME.close)
    done(error)
  }
}
