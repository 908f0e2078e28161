import { SerfnodeError } from '../lib/errors.ts'

/**
 * - `host-address`: the host's address could not be found out
 * - `relay`: what other hosts should reach could not be published
 * - `redirect`: the kernel does not hand over connections to the forwarder
 * - `no-port`: no port of the host's network is free
 */
export type NetworkErrorCode = 'host-address' | 'relay' | 'redirect' | 'no-port'

export class NetworkError extends SerfnodeError<NetworkErrorCode> {}
