import type { SerfCommand } from '../command.ts'

// > {Stop: uint64}          (the Seq of a `stream` or `monitor`; queries cannot be stopped)
// Always succeeds. Records that are already in flight still arrive.
export const stop: SerfCommand<{ seq: number }, void> = {
  name: 'stop',
  request: ({ seq }) => ({ Stop: seq }),
}
