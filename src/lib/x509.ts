// Just enough ASN.1 DER to write a self-signed X.509 certificate, which Node cannot create.
import { createPublicKey, type KeyObject, sign } from 'node:crypto'

/** Encodes a tag, a length and the contents. */
const der = (tag: number, ...parts: readonly Uint8Array[]): Buffer => {
  const body = Buffer.concat(parts)
  const { length } = body
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : undefined
  return Buffer.concat([Buffer.from([tag, ...(size ?? [0x82, length >> 8, length & 0xff])]), body])
}

const derSequence = (...parts: readonly Uint8Array[]): Buffer => der(0x30, ...parts)

/** An object identifier, given as the hex of its encoded bytes. */
const derOid = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'))

const derString = (tag: number, value: string): Buffer => der(tag, Buffer.from(value, 'latin1'))

const SUBJECT = derSequence(der(0x31, derSequence(derOid('550403'), derString(0x0c, 'serfnode'))))
// Valid forever: clocks may be wrong, and the certificate is trusted only for its key.
const VALIDITY = derSequence(derString(0x17, '000101000000Z'), derString(0x18, '99991231235959Z'))

const toPem = (bytes: Buffer): string =>
  `-----BEGIN CERTIFICATE-----\n${bytes.toString('base64').replace(/.{64}(?=.)/g, '$&\n')}\n-----END CERTIFICATE-----\n`

/** A certificate for a DNS name, followed by its Ed25519 or ECDSA key. `serial` is a positive integer. */
export const createSelfSignedPem = (key: KeyObject, name: string, serial: Buffer): string => {
  const [id, hash] =
    key.asymmetricKeyType === 'ed25519' ? ['2b6570', null] : ['2a8648ce3d040302', 'sha256']
  const algorithm = derSequence(derOid(id))
  const publicKey = createPublicKey(key).export({ format: 'der', type: 'spki' })
  const version = der(0xa0, der(0x02, Buffer.from([2])))
  const extensions = der(
    0xa3,
    derSequence(derSequence(derOid('551d11'), der(0x04, derSequence(derString(0x82, name))))),
  )
  const body = derSequence(
    version,
    der(0x02, serial),
    algorithm,
    SUBJECT,
    VALIDITY,
    SUBJECT,
    publicKey,
    extensions,
  )
  const signed = derSequence(body, algorithm, der(0x03, Buffer.from([0]), sign(hash, body, key)))
  return `${toPem(signed)}${key.export({ format: 'pem', type: 'pkcs8' })}`
}
