import { type Deferred, deferred } from '../../lib/async.ts'

/**
 * A bounded queue between the read loop, which never blocks, and one consumer, which may be slow. At
 * `limit` new items are dropped and counted, so the gap follows the items that were queued.
 */
export class RecordQueue<T> {
  readonly #limit: number
  #items: T[] = []
  #wake: Deferred<void> | undefined
  #end: { error?: Error } | undefined
  #dropped = 0

  constructor(limit: number) {
    this.#limit = limit
  }

  get dropped(): number {
    return this.#dropped
  }

  push(item: T): void {
    if (this.#end) return
    if (this.#items.length >= this.#limit) this.#dropped += 1
    else this.#items.push(item)
    this.#wake?.resolve()
  }

  /** Ends the queue. `last` is delivered even if the queue is full. */
  end(last: T[] = []): void {
    this.#finish({}, last)
  }

  /** Ends the queue. The consumer gets `error` after the queued items. */
  fail(error: Error): void {
    this.#finish({ error }, [])
  }

  /** Ends the queue and drops the queued items. */
  discard(): void {
    this.#items = []
    this.#finish({}, [])
  }

  /** Yields the items as they arrive. `onExit` is called when the consumer's loop ends. */
  async *read(onExit: () => void): AsyncGenerator<T, void, undefined> {
    try {
      for (;;) {
        while (this.#items.length > 0) yield this.#items.shift()!
        if (this.#end?.error) throw this.#end.error
        if (this.#end) return
        this.#wake = deferred()
        await this.#wake.promise
      }
    } finally {
      onExit()
    }
  }

  #finish(end: { error?: Error }, last: T[]): void {
    if (this.#end) return
    this.#end = end
    this.#items.push(...last)
    this.#wake?.resolve()
  }
}
