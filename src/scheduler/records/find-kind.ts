import type { RecordCodec } from './define-record.ts'
import * as kinds from './kinds.ts'

const KINDS_BY_PREFIX = new Map<string, RecordCodec<unknown, never>>(
  Object.values(kinds).map((kind) => [kind.prefix, kind]),
)

/** Undefined for the key of a kind that this version does not know. */
export const findKind = (key: string) => KINDS_BY_PREFIX.get(key.slice(0, key.indexOf('/') + 1))
