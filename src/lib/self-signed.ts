import { createPublicKey, type KeyObject, sign } from 'node:crypto'
import { der, derOid, derSequence, derString } from './der.ts'

const NAME = derSequence(der(0x31, derSequence(derOid('550403'), derString(0x0c, 'serfnode'))))
// Clocks may be wrong, and it is trusted for its key alone.
const VALID = derSequence(derString(0x17, '000101000000Z'), derString(0x18, '99991231235959Z'))

const pem = (bytes: Buffer): string =>
  `-----BEGIN CERTIFICATE-----\n${bytes.toString('base64').replace(/.{64}(?=.)/g, '$&\n')}\n-----END CERTIFICATE-----\n`

/** A certificate for a DNS name, followed by its key, which is Ed25519 or ECDSA. `serial` is a positive integer. */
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
    NAME,
    VALID,
    NAME,
    publicKey,
    extensions,
  )
  const signed = derSequence(body, algorithm, der(0x03, Buffer.from([0]), sign(hash, body, key)))
  return `${pem(signed)}${key.export({ format: 'pem', type: 'pkcs8' })}`
}
