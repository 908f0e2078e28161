// Keys and signatures of ACME (RFC 8555, 6.2). All keys are P-256.
import { createHash, createPublicKey, generateKeyPairSync, type KeyObject, sign } from 'node:crypto'

export const signJws = (key: KeyObject, header: object, payload: object | undefined) => {
  const parts = {
    protected: encode({ alg: 'ES256', ...header }),
    // An empty payload makes a POST read the resource.
    payload: payload ? encode(payload) : '',
  }
  const input = Buffer.from(`${parts.protected}.${parts.payload}`)
  const signature = sign('sha256', input, { key, dsaEncoding: 'ieee-p1363' })
  return { ...parts, signature: signature.toString('base64url') }
}

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

/** The public part, with the fields in the order that a thumbprint needs (RFC 7638). */
export const toJwk = (key: KeyObject | string) => {
  const { crv, kty, x, y } = createPublicKey(key).export({ format: 'jwk' })
  return { crv, kty, x, y }
}

export const toThumbprint = (key: KeyObject | string): string =>
  createHash('sha256')
    .update(JSON.stringify(toJwk(key)))
    .digest('base64url')

export const createKeyPem = (): string =>
  generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  }).privateKey
