import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import type { DashboardOptions } from '../../dashboard/server/serve-dashboard.ts'
import { CommandError } from '../../lib/command-error.ts'
import { isLoopback, splitHostPort } from '../../lib/net.ts'
import { createSelfSignedPem } from '../../lib/x509.ts'

/** Parses `--listen`. Any address other than loopback gets a self-signed certificate. */
export const parseListenAddress = (
  listen = '0',
): Pick<DashboardOptions, 'listenAddress' | 'certificate'> => {
  const address = /^\d+$/.test(listen)
    ? `127.0.0.1:${listen}`
    : listen.replace(/^localhost\b/, '127.0.0.1')
  const listenAddress = isIP(address) ? { host: address, port: 0 } : splitHostPort(address)
  if (
    !isIP(listenAddress.host) ||
    /^[0.:]+$/.test(listenAddress.host) ||
    !(listenAddress.port <= 65_535)
  ) {
    throw new CommandError(
      'usage',
      `--listen ${listen}: expected a port, one IP address of this machine, or both`,
      {
        hint: 'for example: --listen 192.168.1.20:7443',
      },
    )
  }
  if (isLoopback(listenAddress.host)) return { listenAddress }
  // Browsers do not accept Ed25519, and some reject a serial number they have seen with another
  // key.
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return {
    listenAddress,
    certificate: createSelfSignedPem(privateKey, 'serfnode', Buffer.from([1, ...randomBytes(15)])),
  }
}
