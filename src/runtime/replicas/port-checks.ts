import { pause } from '../../lib/time.ts'
import type { ObservedContainer } from '../observed-container.ts'

/** A container without a health check, and where its programs should answer. */
export type Listening = Pick<ObservedContainer, 'id' | 'startedAt' | 'child'> & {
  places: readonly string[]
  /** After this time it counts as ready anyway. */
  mostMs: number
}

const EVERY_MS = 100
const ANSWER_MS = 1_000

/** Waits until the programs of containers that have just started answer at one of their ports. */
export const createPortChecks = ({
  answers,
  onReady,
  signal,
}: {
  answers(place: string, ms: number, signal: AbortSignal): Promise<boolean>
  onReady(container: Listening): void
  signal: AbortSignal
}) => {
  const running = new Map<string, AbortController>()

  const check = async (container: Listening, until: AbortSignal): Promise<void> => {
    const end = performance.now() + container.mostMs
    while (!until.aborted) {
      const found = await Promise.all(
        container.places.map((place) => answers(place, ANSWER_MS, until)),
      )
      if (until.aborted) return
      const isOver = container.places.length === 0 || performance.now() > end
      if (found.includes(true) || isOver) return onReady(container)
      await pause(EVERY_MS, until)
    }
  }

  return {
    /** Checks these, and no others any more. */
    want: (containers: readonly Listening[]): void => {
      const wanted = new Map(containers.map((one) => [`${one.id} ${one.startedAt}`, one]))
      for (const [key, one] of running) {
        if (wanted.has(key)) continue
        one.abort()
        running.delete(key)
      }
      for (const [key, one] of wanted) {
        if (running.has(key)) continue
        const end = new AbortController()
        running.set(key, end)
        void check(one, AbortSignal.any([signal, end.signal]))
      }
    },
  }
}
