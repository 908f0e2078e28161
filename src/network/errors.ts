import { SerfnodeError } from '../lib/errors.ts'

/**
 * - `host-address`: the host's address could not be determined
 * - `relay`: ports could not be published for other hosts
 * - `redirect`: the kernel rule that redirects connections to the proxy could not be added
 * - `tunnel`: the tunnel to other hosts lacks its port or its TCP fallback
 * - `no-port`: no port is free on the host's network
 * - `router`: the router container could not be configured
 */
type NetworkErrorCode = 'host-address' | 'relay' | 'redirect' | 'tunnel' | 'no-port' | 'router'

export class NetworkError extends SerfnodeError<NetworkErrorCode> {}
