/**
 * Why Serf refuses another one that joins it or sends it packets: it has none of the other's keys, it
 * has no key at all while the other encrypts, the other does not encrypt while it does, or what came
 * is not Serf's protocol.
 */
export type RefusalReason = 'other-key' | 'unwanted-key' | 'no-key' | 'unreadable'

const WORDS: readonly (readonly [RefusalReason, RegExp])[] = [
  ['other-key', /No installed keys/],
  ['unwanted-key', /encryption is not configured/],
  ['no-key', /is not encrypted/],
  ['unreadable', /EOF|i\/o timeout|connection reset|broken pipe|invalid msgType|msgpack/],
]

/** The reason that a text of Serf gives; undefined when it gives none of these. */
export const parseRefusalReason = (text: string): RefusalReason | undefined =>
  WORDS.find(([, words]) => words.test(text))?.[0]
