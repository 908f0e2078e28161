// What HAProxy can load, beyond the syntax of a route.
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import type { KeyPair } from './routes.ts'

/** The chain and key, re-encoded, without any other text. Undefined if they are damaged, too weak, or no pair. */
export const toProxyPem = (pair: KeyPair): string | undefined => {
  try {
    const blocks = pair.chain.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
    const chain = (blocks ?? []).map((block) => new X509Certificate(block))
    const privateKey = createPrivateKey(pair.key)
    if (!chain[0]?.checkPrivateKey(privateKey)) return undefined
    const cert = chain.join('')
    // The level of the image's OpenSSL. Without `ca`, Node would load its root certificates.
    createSecureContext({ cert, ca: [], ciphers: 'DEFAULT:@SECLEVEL=2' })
    return `${cert}${privateKey.export({ format: 'pem', type: 'pkcs8' })}`
  } catch {
    // OpenSSL refuses by throwing.
    return undefined
  }
}

/** The proxy computes the hash for each request and serves nobody meanwhile, so the cost has a limit. */
export const isProxyHash = (hash: string): boolean => BCRYPT.test(hash) || SHA_CRYPT.test(hash)

const BCRYPT = /^\$2[aby]\$(?:0[4-9]|1[0-2])\$[./A-Za-z\d]{53}$/
const SHA_CRYPT = /^\$[56]\$(?:rounds=(?:[1-9]\d{3,4}|100000)\$)?[\w./]{1,16}\$[./A-Za-z\d]{43,86}$/

/** How long a hash takes, as a multiple of one with the default cost of `htpasswd -B` or `openssl passwd`. */
export const weighHash = (hash: string): number =>
  BCRYPT.test(hash)
    ? 2 ** (Number(hash.slice(4, 6)) - 5)
    : Number(/rounds=(\d+)/.exec(hash)?.[1] ?? 5000) / 5000
