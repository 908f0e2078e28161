import { SerfnodeError } from '../lib/errors.ts'

/**
 * - `image`: it is missing and cannot be pulled.
 * - `name-taken`: another container has the name.
 * - `volume`: one that has its data is gone.
 * - `file`: a config or secret cannot be read.
 */
type TaskErrorCode = 'image' | 'name-taken' | 'volume' | 'file'

/** A task's container cannot be created or started now. A later attempt may succeed. */
export class TaskError extends SerfnodeError<TaskErrorCode> {
  constructor(code: TaskErrorCode, message: string, options: { cause?: unknown } = {}) {
    super(code, message, { ...options, retryable: true })
  }
}
