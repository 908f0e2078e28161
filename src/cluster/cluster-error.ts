import { SerfnodeError } from '../lib/errors.ts'

/**
 * - `token`: a join token is invalid.
 * - `state`: a saved file is damaged.
 * - `keys`: a gossip key has not reached every member. Retrying may help.
 * - `conflict`: there is no gossip key to rotate, or the keyring is full.
 */
type ClusterErrorCode = 'token' | 'state' | 'keys' | 'conflict'

export class ClusterError extends SerfnodeError<ClusterErrorCode> {}
