import { resolve } from 'node:path'
import { buildTools } from './tools-image.ts'

/** nginx, Caddy, Redis with Sentinel, dnsmasq and PostgreSQL, from Debian. */
export const NETWORK_PROGRAMS = 'serfnode-test-network-programs'

export const buildNetworkPrograms = (): Promise<void> =>
  buildTools(NETWORK_PROGRAMS, resolve(import.meta.dirname, 'network-programs'))
