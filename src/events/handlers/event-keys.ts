import { parseEventKey } from '../../spec/event-names.ts'

/** File extensions, which are not part of the event's name. */
const EXTENSIONS = new Set(
  'sh bash dash zsh py rb pl lua php awk tcl js mjs cjs ts mts cts bin exe'.split(' '),
)

/**
 * The key in a file name: `member-join.sh`, `user.deploy.sh`, `query.load.py`, `all.sh`, or `user.sh`
 * for every user event. Undefined if it names no event.
 */
export const eventKeyFromFileName = (file: string): string | undefined => {
  const parts = file.split('.')
  if (parts.length > 1 && EXTENSIONS.has(parts.at(-1) ?? '')) parts.pop()
  const [first = '', ...rest] = parts
  const hasEventName = (first === 'user' || first === 'query') && rest.length > 0
  return parseEventKey(hasEventName ? `${first}:${rest.join('.')}` : parts.join('.'))
}

/** The fields of an event that keys match on. */
export type EventSelector = Readonly<{ type: string; name?: string }>

/** The keys that match an event, the most specific first. */
const eventKeys = (event: EventSelector): readonly string[] =>
  event.type === 'user' || event.type === 'query'
    ? [`${event.type}:${event.name}`, event.type, '*']
    : [event.type, '*']

/** The most specific of `keys` that matches the event, if any. */
export const findMatchingKey = (
  keys: Iterable<string>,
  event: EventSelector,
): string | undefined => {
  const subscribed = new Set(keys)
  return eventKeys(event).find((key) => subscribed.has(key))
}
