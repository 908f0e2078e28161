import type { EmitEvent, RunQuery } from './types.ts'

/** Counts the events and queries that this node has sent since its agent started. */
export const countEvents = ({ raise, ask }: { raise: EmitEvent; ask: RunQuery }) => {
  const counts = { raised: 0, refused: 0, queries: 0 }
  const counted: { raise: EmitEvent; ask: RunQuery } = {
    raise: async (...event) => {
      try {
        await raise(...event)
        counts.raised++
      } catch (error) {
        counts.refused++
        throw error
      }
    },
    ask: (request, signal) => {
      counts.queries++
      return ask(request, signal)
    },
  }
  return { ...counted, counts: (): Readonly<typeof counts> => counts }
}

export type CountedEvents = ReturnType<typeof countEvents>
