import { constants, randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { createSecureContext, type SecureContextOptions, type TlsOptions } from 'node:tls'

/** This node's identity on the peer channel, and the pre-shared key that authenticates it. */
export type PeerCredentials = {
  /** 32 bytes derived from the cluster secret. */
  key: Buffer
  /** `<cluster id>/<member id>`. */
  identity: string
}

/** A node connects with its own credentials, and admits those and `pending`. */
export type ChannelKeys = PeerCredentials & {
  /** Those of a secret that is about to replace the current one. */
  pending?: PeerCredentials
  /** The cluster ids of earlier secrets. */
  retired?: readonly string[]
}

/**
 * The only allowed suite. It authenticates both sides by the pre-shared key alone, so a certificate
 * cannot be offered instead, and it has forward secrecy.
 */
const SUITE: SecureContextOptions = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
  secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET,
  // No CA is trusted. Without this, Node.js would load several megabytes of root certificates.
  ca: [],
}

const IDENTITY_PATTERN = /^([0-9a-f]{16})\/([\w.-]{1,128})$/

/** Returns undefined if `text` is not a valid identity. */
export const parseIdentity = (text: string): { cluster: string; member: string } | undefined => {
  const [, cluster, member] = IDENTITY_PATTERN.exec(text) ?? []
  return cluster === undefined || member === undefined ? undefined : { cluster, member }
}

export const formatIdentity = (cluster: string, member: string): string => `${cluster}/${member}`

const callers = new WeakMap<Socket, string>()

/** The member id that the client of a peer connection gave. Any holder of the key may give any. */
export const callerOf = (socket: Socket): string | undefined => callers.get(socket)

const clusterOf = ({ identity }: PeerCredentials): string | undefined =>
  parseIdentity(identity)?.cluster

/** The key that admits a client which names this cluster id. */
export const findKey = (keys: ChannelKeys, cluster: string): Buffer | undefined =>
  [keys, keys.pending].find((held) => held && clusterOf(held) === cluster)?.key

/**
 * TLS options for the listening side, which admits only members of the same cluster. `keys` is read
 * at each handshake. `onKey` is called before the client has proved that it has that key.
 */
export const serverTls = (
  keys: () => ChannelKeys,
  onKey: (socket: Socket, cluster: string) => void = () => {},
): TlsOptions => ({
  ...SUITE,
  handshakeTimeout: 3_000,
  pskCallback: (socket, text) => {
    const caller = parseIdentity(text)
    if (!caller) return null
    const key = findKey(keys(), caller.cluster)
    // An unknown identity and a wrong key end in different alerts. That tells a client that its
    // secret was replaced, without admitting it and without keeping its key.
    if (!key) return keys().retired?.includes(caller.cluster) ? randomBytes(32) : null
    callers.set(socket, caller.member)
    onKey(socket, caller.cluster)
    return key
  },
})

/** TLS options for the connecting side, for `https.Agent`. */
export const clientTls = ({ key, identity }: PeerCredentials) => ({
  secureContext: createSecureContext(SUITE),
  servername: '',
  pskCallback: () => ({ psk: key, identity }),
  // The pre-shared key authenticates the server. There is no certificate to check.
  checkServerIdentity: () => undefined,
  maxCachedSessions: 0,
})
