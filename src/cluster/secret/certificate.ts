import { createPrivateKey } from 'node:crypto'
import { createSelfSignedPem } from '../../lib/x509.ts'
import { proxyKeySeed } from './secret.ts'

const PKCS8 = Buffer.from('302e020100300506032b657004220420', 'hex')

/**
 * The certificate by which forwarders know each other, with its key. All nodes make the same one of the
 * cluster's secret, so nobody has to issue any: whoever shows it has the secret.
 */
export const createProxyCertificate = (secret: Buffer): string => {
  const seed = proxyKeySeed(secret)
  const key = createPrivateKey({
    key: Buffer.concat([PKCS8, seed]),
    format: 'der',
    type: 'pkcs8',
  })
  return createSelfSignedPem(key, '*.port.serfnode', Buffer.from([1]))
}
