import { SerfnodeError } from '../../../src/lib/errors.ts'

type LabErrorCode =
  | 'not_root'
  | 'program_missing'
  | 'image_missing'
  | 'bad_name'
  | 'lab_exists'
  | 'unknown_lab'
  | 'unknown_host'
  | 'host_down'
  | 'bad_fault'
  | 'command_failed'
  | 'not_ready'

/** A failure of a lab, its hosts or their links. */
export class LabError extends SerfnodeError<LabErrorCode> {}
