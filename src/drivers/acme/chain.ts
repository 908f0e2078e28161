import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { AcmeError } from './errors.ts'

const MAX_CHAIN_LENGTH = 16 * 1024

/** Returns only the certificates of an authority's answer. One bad chain would block a proxy's reloads. */
export const checkChain = (
  text: string,
  { name, key, nowMs }: { name: string; key: string; nowMs: number },
): string => {
  const refuse = (fault: string) =>
    new AcmeError('bad-answer', `the authority's certificate ${fault}`)
  if (text.length > MAX_CHAIN_LENGTH) throw refuse('is too large')
  const certificates = parseChain(text, key)
  const [leaf] = certificates
  if (!leaf) throw refuse('is damaged, or for another key')
  if (!leaf.subjectAltName?.split(', ').includes(`DNS:${name}`)) throw refuse('is for another name')
  if (!(Date.parse(leaf.validTo) > nowMs)) throw refuse("has expired by this host's clock")
  return certificates.join('')
}

const parseChain = (text: string, key: string): X509Certificate[] => {
  try {
    const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
    const certificates = blocks.map((block) => new X509Certificate(block))
    createSecureContext({ cert: certificates.join(''), key })
    return certificates[0]?.checkPrivateKey(createPrivateKey(key)) ? certificates : []
  } catch {
    // OpenSSL's reason would not help a user.
    return []
  }
}
