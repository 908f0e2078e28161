import type { SerfCommand } from '../command.ts'
import { createParser, WireStringSchema, wireMap } from '../wire-schema.ts'

/** By Serf's own group and field names. */
export type SerfStats = Record<string, Record<string, string>>

// > no body
// < {agent: {str: str}, runtime: ..., serf: ..., tags: ..., event_handlers: ...}
export const stats: SerfCommand<void, SerfStats> = {
  name: 'stats',
  response: createParser(wireMap(wireMap(WireStringSchema))),
}
