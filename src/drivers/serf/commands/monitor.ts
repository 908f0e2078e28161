import type { SerfStreamCommand } from '../command.ts'
import { createParser, WireStringSchema, wireStruct } from '../wire-schema.ts'

type LowerCaseLevel = 'trace' | 'debug' | 'info' | 'warn' | 'err'

/** Serf accepts both cases. */
export type SerfLogLevel = LowerCaseLevel | Uppercase<LowerCaseLevel>

// > {LogLevel: str}         (one monitor per connection)
// < records {Log: str}      (the last 512 lines, then new ones)
export const monitor: SerfStreamCommand<{ logLevel: SerfLogLevel }, string> = {
  name: 'monitor',
  request: ({ logLevel }) => ({ LogLevel: logLevel }),
  record: createParser(wireStruct({ Log: WireStringSchema }, ({ Log }) => Log)),
}
