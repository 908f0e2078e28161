// Up to 1.1.0. Such hosts stored reasons without a code.
// This file reads their sentences, and does not follow when one of ours is reworded.

/** The first match decides. */
const SENTENCES = [
  [/^(exited with code \d+|(ran out of memory|(killed|ended) by \w+) \(code \d+\))$/, 'exit'],
  [/^(pre|post)_start\b/, 'hook'],
  [/^(cannot start: )?dependency |^waits for .*, which has (failed|stopped)$/, 'dependency'],
  [/no space left on device|disk quota exceeded|input\/output error/i, 'disk'],
  [/^(?!.*mount(ing|point)).*read-only file system/is, 'disk'],
  [/cannot allocate memory|out of memory/i, 'memory'],
  [/too many open files|resource temporarily unavailable|pthread_create failed/i, 'resources'],
  [/could not select device driver|unknown (or invalid )?runtime|range of CPUs is/i, 'resources'],
  [/^could not get image /, 'image'],
  [/^the router of its host is not ready/, 'network'],
  [/no answer within \d+ ms|closed the connection|nothing listens there|no such socket/, 'engine'],
] as const

export const parseLegacyReason = (reason: string) =>
  SENTENCES.find(([pattern]) => pattern.test(reason))?.[1] ?? 'other'
