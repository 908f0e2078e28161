import { SerfnodeError } from '../../lib/errors.ts'

/**
 * - `token`: a token that is none; - `state`: a kept file is damaged
 * - `keys`: a gossip key is not on every member; trying again may help
 * - `conflict`: there is no gossip key to rotate, or there are too many
 */
export type ClusterErrorCode = 'token' | 'state' | 'keys' | 'conflict'

export class ClusterError extends SerfnodeError<ClusterErrorCode> {}
