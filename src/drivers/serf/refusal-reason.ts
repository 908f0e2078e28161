/**
 * Why Serf refuses a join or packet from another agent:
 * - `other-key`: it has none of the sender's keys
 * - `unwanted-key`: the sender encrypts, but it has no key
 * - `no-key`: it encrypts, but the sender does not
 * - `unreadable`: the data is not Serf's protocol
 */
export type RefusalReason = 'other-key' | 'unwanted-key' | 'no-key' | 'unreadable'

const PATTERNS: readonly (readonly [RefusalReason, RegExp])[] = [
  ['other-key', /No installed keys/],
  ['unwanted-key', /encryption is not configured/],
  ['no-key', /is not encrypted/],
  ['unreadable', /EOF|i\/o timeout|connection reset|broken pipe|invalid msgType|msgpack/],
]

/** Finds the reason in an error text or log line of Serf. */
export const parseRefusalReason = (text: string): RefusalReason | undefined =>
  PATTERNS.find(([, pattern]) => pattern.test(text))?.[0]
