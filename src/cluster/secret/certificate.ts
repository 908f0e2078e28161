import { createPrivateKey } from 'node:crypto'
import { createSelfSignedPem } from '../../lib/x509.ts'
import { proxyKeySeed } from './secret.ts'

/** The DER prefix of an Ed25519 private key in PKCS #8. The 32-byte seed follows it. */
const ED25519_PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex')

/**
 * Creates the certificate and key (PEM) with which proxies authenticate each other. Every node derives
 * the same pair from the cluster secret, so there is no issuer: presenting it proves membership.
 */
export const createProxyCertificate = (secret: Buffer): string => {
  const seed = proxyKeySeed(secret)
  const key = createPrivateKey({
    key: Buffer.concat([ED25519_PKCS8_PREFIX, seed]),
    format: 'der',
    type: 'pkcs8',
  })
  return createSelfSignedPem(key, '*.port.serfnode', Buffer.from([1]))
}
