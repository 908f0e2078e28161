import { createNotifier } from '../../lib/feed.ts'
import type { ActionOutcome } from '../protocol.ts'

/** What became of the actions. The command keeps this, so that it outlasts a page and a reload. */
export const createOutcomes = () => {
  const { notify, changes } = createNotifier()
  let outcomes: readonly ActionOutcome[] = []
  let count = 0
  const set = (next: readonly ActionOutcome[]): void => {
    outcomes = next
    notify()
  }
  return {
    changes,
    list: () => outcomes,
    /** Returns the function that ends it. An action replaces earlier successes, and never a failure. */
    begin: (title: string) => {
      const id = ++count
      const others = outcomes.filter(({ level }) => level !== 'ok')
      set([{ id, title, level: 'busy', text: 'in progress' }, ...others])
      return (level: 'ok' | 'down', text: string): void =>
        set(outcomes.map((each) => (each.id === id ? { id, title, level, text } : each)))
    },
    dismiss: (id: number): void =>
      set(outcomes.filter((each) => each.id !== id || each.level === 'busy')),
  }
}

export type Outcomes = ReturnType<typeof createOutcomes>
