import { constants } from 'node:crypto'
import { createSecureContext, type SecureContextOptions, type TlsOptions } from 'node:tls'

/** Who this node is on the channel, and the key by which it proves it. */
export type PeerCredentials = {
  /** 32 bytes derived from the cluster's secret. */
  key: Buffer
  /** `<cluster id>/<member id>`. */
  identity: string
}

/**
 * One suite: it proves both ends by the key alone, so that nobody can offer a certificate in its
 * place, and a key that becomes known later does not open what was recorded before.
 */
const SUITE: SecureContextOptions = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
  secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET,
  // None is believed; without this Node would read all that it knows, which are some megabytes.
  ca: [],
}

const IDENTITY = /^([0-9a-f]{16})\/([\w.-]{1,128})$/

/** The cluster and the member in an identity; undefined when it is none. */
export const parseIdentity = (text: string): { cluster: string; member: string } | undefined => {
  const [, cluster, member] = IDENTITY.exec(text) ?? []
  return cluster === undefined || member === undefined ? undefined : { cluster, member }
}

export const formatIdentity = (cluster: string, member: string): string => `${cluster}/${member}`

/** Options of the end that is called: only members of the same cluster come through. */
export const serverTls = ({ key, identity }: PeerCredentials): TlsOptions => {
  const own = parseIdentity(identity)?.cluster
  return {
    ...SUITE,
    handshakeTimeout: 3_000,
    // One that names another cluster, or nothing of ours, need not be tried.
    pskCallback: (_socket, text) => (parseIdentity(text)?.cluster === own ? key : null),
  }
}

/** Options of the end that calls, for `https.Agent`. */
export const clientTls = ({ key, identity }: PeerCredentials) => ({
  secureContext: createSecureContext(SUITE),
  servername: '',
  pskCallback: () => ({ psk: key, identity }),
  // The key is the proof; there is no certificate with a name in it.
  checkServerIdentity: () => undefined,
  maxCachedSessions: 0,
})
