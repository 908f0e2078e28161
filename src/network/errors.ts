import { SerfnodeError } from '../lib/errors.ts'

/**
 * - `host-address`: the host's address could not be determined
 * - `relay`: ports could not be published for other hosts
 * - `redirect`: the kernel rule that redirects connections to the proxy could not be added
 * - `no-port`: no port is free on the host's network
 */
type NetworkErrorCode = 'host-address' | 'relay' | 'redirect' | 'no-port'

export class NetworkError extends SerfnodeError<NetworkErrorCode> {}
