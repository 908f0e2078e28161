import type { SerfError } from './errors.ts'

/** A request that waits for responses with its Seq. */
type PendingRequest = {
  /** Whether a body follows a header with this error text. Called before the body is read. */
  expectsBody: (errorText: string) => boolean
  /** Throws SerfError `malformed` if the body does not match the command. */
  onResponse: (errorText: string, body: unknown) => void
  /** The connection has closed; `isLocalClose` if we closed it on purpose. */
  onClose: (error: SerfError, isLocalClose: boolean) => void
}

/** The pending requests of one connection, by Seq. */
export class PendingRequests {
  readonly #waiting = new Map<number, PendingRequest>()
  #lastSeq = 0
  #abandoned = 0

  add(create: (seq: number) => PendingRequest): number {
    this.#lastSeq += 1
    this.#waiting.set(this.#lastSeq, create(this.#lastSeq))
    return this.#lastSeq
  }

  get(seq: number): PendingRequest | undefined {
    return this.#waiting.get(seq)
  }

  remove(seq: number): void {
    this.#waiting.delete(seq)
  }

  /**
   * Marks a request whose caller has given up. Its response may still arrive, and is then discarded.
   * Returns the number of abandoned requests.
   */
  abandon(seq: number): number {
    const request = this.#waiting.get(seq)
    if (!request) return this.#abandoned
    this.#abandoned += 1
    this.#waiting.set(seq, {
      expectsBody: request.expectsBody,
      onResponse: () => {
        this.#abandoned -= 1
        this.#waiting.delete(seq)
      },
      onClose: () => {},
    })
    return this.#abandoned
  }

  /** Fails every pending request. */
  close(error: SerfError, isLocalClose: boolean): void {
    const waiting = [...this.#waiting.values()]
    this.#waiting.clear()
    for (const request of waiting) request.onClose(error, isLocalClose)
  }
}
