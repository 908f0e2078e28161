import type { EventRecord } from '../../src/events/bus/types.ts'
import { eventually } from './eventually.ts'
import { inside } from './inside.ts'

/** The history of a node, from `serfnode events`. */
export const eventHistory = async (node: string): Promise<EventRecord[]> => {
  const text = await inside(node, 'serfnode', 'events', '--json')
  return text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
}

/** Waits until the node has received an event that passes `test`, and returns its whole history. */
export const untilEvent = (
  node: string,
  test: (record: EventRecord) => boolean,
): Promise<EventRecord[]> =>
  eventually(
    async () => {
      const records = await eventHistory(node)
      if (records.some(test)) return records
      throw new Error(`the last events of ${node} are ${JSON.stringify(records.slice(-5))}`)
    },
    { every: 100 },
  )

/** Runs `serfnode query --json` in a node, for at most 45 s. */
export const runQuery = async (
  node: string,
  ...args: string[]
): Promise<{
  answers: { id: string; name: string; payload: string }[]
  end: { answered: number; none: number; silent: { id: string; name: string }[] }
}> => {
  const lines = (await inside(node, 'timeout', '45', 'serfnode', 'query', '--json', ...args)).split(
    '\n',
  )
  const end = JSON.parse(lines.pop() ?? '')
  return { answers: lines.map((line) => JSON.parse(line)), end }
}
