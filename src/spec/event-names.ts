// The keys by which a handler subscribes to events: in serfnode.yml, in a Compose file, in its file
// name, or among its exports.

/** Of Compose services and their hosts. Those of one moment are published in this order. */
export const SERVICE_EVENTS = [
  'host-lost',
  'host-back',
  'replica-moved',
  'replica-started',
  'replica-ready',
  'replica-unhealthy',
  'replica-crash-loop',
  'replica-stopped',
  'release-finished',
  'release-rolled-back',
  'release-failed',
  'ingress-changed',
] as const

export type ServiceEventType = (typeof SERVICE_EVENTS)[number]

/** From Serfnode 2015 and Serf. */
const ALIASES: Readonly<Record<string, string>> = {
  join: 'member-join',
  leave: 'member-leave',
  fail: 'member-failed',
  update: 'member-update',
  reap: 'member-reap',
  supervisor: 'user:supervisor',
  all: '*',
}
const LOCAL_EVENTS = ['start', 'stop', 'split', 'healed']

/** All keys but those of named events and queries. */
export const FIXED_EVENT_KEYS: readonly string[] = [
  ...Object.values(ALIASES),
  'user',
  'query',
  ...LOCAL_EVENTS,
  ...SERVICE_EVENTS,
  ...Object.keys(ALIASES),
]

export const NAMED_EVENT_KEY = /^(user|query):[!-~]{1,64}$/

/**
 * Normalizes a key. Keys are Serf's (`member-join`, `user:deploy`, `query:load`, `user` or `query`
 * for all of a type, `*`), the events above, and the aliases. Undefined for anything else.
 */
export const parseEventKey = (text: string): string | undefined => {
  if (Object.hasOwn(ALIASES, text)) return ALIASES[text]
  return FIXED_EVENT_KEYS.includes(text) || NAMED_EVENT_KEY.test(text) ? text : undefined
}
