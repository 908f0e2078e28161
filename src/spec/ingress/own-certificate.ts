// Reads a user's certificate, and says why the proxy or a browser would refuse it.

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { toProxyPem } from './proxy-accepts.ts'
import { toWildcard } from './route-url.ts'
import type { KeyPair } from './routes.ts'

type Problem = { problem: string }

const MAX_LENGTH = 64 * 1024
const CURVES = ['prime256v1', 'secp384r1', 'secp521r1']
const CLOCK_TOLERANCE_MS = 300_000
const PEM_BLOCK = /-----BEGIN (CERTIFICATE|(?:RSA |EC )?PRIVATE KEY)-----([^-]*)/g

/** `text` has the PEM blocks in any order. The result is re-encoded, and has only the chain and the key. */
export const parseOwnCertificate = (text: string): KeyPair | Problem => {
  if (text.length > MAX_LENGTH) return { problem: 'it exceeds 64 KiB; keep one chain and its key' }
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text))
    return { problem: 'its key is encrypted; decrypt it with: openssl pkey -in FILE' }
  const blocks = readBlocks(text)
  if (!blocks) return { problem: 'a PEM block in it is damaged; get the file again' }
  const { certificates, keys } = blocks
  const [key] = keys
  if (!key || certificates.length === 0) {
    const missing = certificates.length === 0 ? 'certificate' : 'private key'
    return {
      problem: `it has no ${missing} in PEM format; join both with: cat fullchain.pem privkey.pem`,
    }
  }
  if (keys.length > 1) return { problem: 'it has several private keys; keep one' }
  const leaf = certificates.find((certificate) => certificate.checkPrivateKey(key))
  if (!leaf)
    return { problem: 'its key belongs to none of its certificates; use the key of the request' }
  const chain = orderChain(leaf, certificates).join('')
  const pair = { chain, key: String(key.export({ format: 'pem', type: 'pkcs8' })) }
  if (suitsBrowsers(key) && toProxyPem(pair)) return pair
  return {
    problem:
      'a key or signature in it is weak or unusual; get one with RSA of 2048 bits or more, or ECDSA on P-256, P-384 or P-521, signed with SHA-256 or better',
  }
}

/** Of two certificates for one key, the one that lasts longer comes first. */
const readBlocks = (text: string) => {
  const blocks = [...text.matchAll(PEM_BLOCK)].map(([, label, body = '']) => {
    const lines = body.replace(/\s|\\[rn]/g, '').match(/.{1,64}/g) ?? []
    return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----\n`].join('\n')
  })
  const isKey = (pem: string): boolean => pem.includes('PRIVATE KEY')
  try {
    return {
      keys: [...new Set(blocks.filter(isKey))].map((pem) => createPrivateKey(pem)),
      certificates: [...new Set(blocks.filter((pem) => !isKey(pem)))]
        .map((pem) => new X509Certificate(pem))
        .sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo)),
    }
  } catch {
    // OpenSSL's reason, such as "wrong tag", tells users nothing.
    return undefined
  }
}

const orderChain = (leaf: X509Certificate, all: readonly X509Certificate[]): X509Certificate[] => {
  const chain = new Set([leaf])
  // A set also iterates over what is added meanwhile.
  for (const { issuer } of chain)
    for (const other of all)
      if (other.subject === issuer && issuer !== leaf.subject) chain.add(other)
  return [...chain]
}

const suitsBrowsers = ({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean =>
  asymmetricKeyType === 'rsa' || CURVES.includes(asymmetricKeyDetails?.namedCurve ?? '')

/** Why browsers would refuse a certificate of `parseOwnCertificate` for one of the names. */
export const findCertificateProblem = (
  { chain }: KeyPair,
  names: readonly string[],
  nowMs: number,
): string | undefined => {
  const leaf = new X509Certificate(chain)
  const [from, to] = [new Date(leaf.validFrom), new Date(leaf.validTo)]
  if (to.getTime() <= nowMs) return `it expired at ${to.toISOString()}; renew it`
  if (from.getTime() > nowMs + CLOCK_TOLERANCE_MS)
    return `it is not valid before ${from.toISOString()}; wait, or correct the clock`
  const covered = (leaf.subjectAltName ?? '')
    .toLowerCase()
    .split(', ')
    .flatMap((entry) => /^dns:([\w*.-]+)$/.exec(entry)?.[1] ?? [])
  const missing = names.find(
    (name) => !covered.includes(name) && !covered.includes(toWildcard(name)),
  )
  const has = covered.slice(0, 5).join(', ') || 'no name'
  return missing && `its subjectAltName has ${has}, but not ${missing}; get one with that name`
}
