import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `failed`: the user's code threw, crashed or exited with an error
 * - `timeout`: a run took too long
 * - `stuck`: the watchdog killed a module
 * - `output`: the handler printed too much
 * - `stopped`: the node is shutting down
 * - `wire`: a module violated the protocol of its pipe
 */
type HandlerErrorCode = 'failed' | 'timeout' | 'stuck' | 'output' | 'stopped' | 'wire'

export class HandlerError extends SerfnodeError<HandlerErrorCode> {}
