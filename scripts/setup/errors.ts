import { SerfnodeError } from '../../src/lib/errors.ts'

type SetupErrorCode =
  | 'command_failed'
  | 'command_timed_out'
  | 'command_missing'
  | 'no_engine'
  | 'engine_denied'
  | 'no_base'
  | 'bad_download'
  | 'name_taken'
  | 'bad_usage'
  | 'not_ready'

/** A failure while setting up the machine, the images or the demo. */
export class SetupError extends SerfnodeError<SetupErrorCode> {}
