export const IMAGE = process.env.SERFNODE_IMAGE ?? 'serfnode'
/** The Debian base image that the setup built or pulled. Test children run it. */
export const BASE = process.env.SERFNODE_BASE ?? 'serfnode-base:trixie'
export const SOCKET = ['-v', '/var/run/docker.sock:/var/run/docker.sock']
/**
 * Gives a node a minute to leave the cluster when it is stopped. A busy machine may need more than Docker's
 * ten seconds, and a killed node has not left.
 */
export const TIME_TO_STOP = ['--stop-timeout', '60']
