// Just enough ASN.1 DER to write X.509 certificates (RFC 5280) and requests, which Node cannot create.
import {
  createHash,
  createPublicKey,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto'

/** In milliseconds since 1970. A certificate keeps whole seconds. */
export type CertificateValidity = { notBeforeMs: number; notAfterMs: number }

/** A certificate for a DNS name, followed by its Ed25519 or ECDSA key. `serial` is a positive integer. */
export const createSelfSignedPem = (key: KeyObject, name: string, serial: Buffer): string => {
  const self = { key, name: commonName('serfnode') }
  // Valid forever: clocks may be wrong, and the certificate is trusted only for its key.
  const validity = { notBeforeMs: Date.UTC(2000, 0), notAfterMs: Date.UTC(10_000, 0) - 1 }
  const names = extension(OID.subjectAltName, derSequence(dnsName(name)))
  const certificate = createCertificate(self, self, validity, [names], serial)
  return `${certificate}${key.export({ format: 'pem', type: 'pkcs8' })}`
}

/** A request for one DNS name (RFC 2986), in DER. */
export const createCsr = (key: KeyObject, name: string): Buffer => {
  const { subject, altName } = serverNames(name)
  const attributes = derSequence(derOid(OID.extensionRequest), der(0x31, derSequence(altName)))
  return signed(key, derSequence(derBytes(0x02, 0), subject, publicKey(key), der(0xa0, attributes)))
}

/** A root that can vouch only for TLS servers with names in `domains`, and for no IP address. */
export const createAuthorityPem = (
  key: KeyObject,
  domains: readonly string[],
  validity: CertificateValidity,
): string => {
  const self = { key, name: authorityName(key) }
  const permitted = domains.map((domain) => derSequence(dnsName(domain)))
  // An address and a mask of zeros, for IPv4 and IPv6.
  const excluded = [8, 32].map((bytes) => derSequence(der(0x87, Buffer.alloc(bytes))))
  const constraints = derSequence(der(0xa0, ...permitted), der(0xa1, ...excluded))
  return createCertificate(self, self, validity, [
    extension(OID.basicConstraints, derSequence(derTrue(), derBytes(0x02, 0)), 'critical'),
    extension(OID.keyUsage, derBytes(0x03, ...KEY_CERT_SIGN), 'critical'),
    extension(OID.extendedKeyUsage, derSequence(derOid(OID.serverAuth))),
    extension(OID.subjectKeyId, der(0x04, keyId(key))),
    extension(OID.nameConstraints, constraints, 'critical'),
  ])
}

/** A server's certificate, from the root that `createAuthorityPem` has made for `authorityKey`. */
export const createLeafPem = (
  key: KeyObject,
  name: string,
  authorityKey: KeyObject,
  validity: CertificateValidity,
): string => {
  const { subject, altName } = serverNames(name)
  const issuer = { key: authorityKey, name: authorityName(authorityKey) }
  return createCertificate({ key, name: subject }, issuer, validity, [
    extension(OID.basicConstraints, derSequence(), 'critical'),
    extension(OID.keyUsage, derBytes(0x03, ...DIGITAL_SIGNATURE), 'critical'),
    extension(OID.extendedKeyUsage, derSequence(derOid(OID.serverAuth))),
    extension(OID.authorityKeyId, derSequence(der(0x80, keyId(authorityKey)))),
    altName,
  ])
}

/** The id of a chain's first certificate for ARI (RFC 9773, 4.1). Undefined if it does not name its authority's key. */
export const readAriId = (chain: string): string | undefined => {
  const [certificate] = readElements(new X509Certificate(chain).raw)
  const fields = readElements(certificate?.body)[0]?.body
  const found = readElements(findElement(findElement(fields, 0xa3), 0x30)).find(
    ({ body }) => findElement(body, 0x06)?.toString('hex') === OID.authorityKeyId,
  )
  const authority = findElement(findElement(findElement(found?.body, 0x04), 0x30), 0x80)
  const serial = findElement(fields, 0x02)
  return authority && serial && `${authority.toString('base64url')}.${serial.toString('base64url')}`
}

export const toPem = (label: string, bytes: Buffer): string =>
  `-----BEGIN ${label}-----\n${bytes.toString('base64').replace(/.{64}(?=.)/g, '$&\n')}\n-----END ${label}-----\n`

/** Object identifiers, as the hex of their encoded bytes. */
const OID = {
  commonName: '550403',
  subjectKeyId: '551d0e',
  keyUsage: '551d0f',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  nameConstraints: '551d1e',
  authorityKeyId: '551d23',
  extendedKeyUsage: '551d25',
  serverAuth: '2b06010505070301',
  extensionRequest: '2a864886f70d01090e',
  ed25519: '2b6570',
  ecdsaWithSha256: '2a8648ce3d040302',
}
// Key usages as bit strings: the number of unused bits, and the bits.
const DIGITAL_SIGNATURE = [7, 0x80]
const KEY_CERT_SIGN = [2, 0x04]
const MAX_COMMON_NAME_LENGTH = 64

type NamedKey = { key: KeyObject; name: Buffer }

const createCertificate = (
  subject: NamedKey,
  issuer: NamedKey,
  { notBeforeMs, notAfterMs }: CertificateValidity,
  extensions: readonly Buffer[],
  serial: Buffer = Buffer.concat([Buffer.from([1]), randomBytes(15)]),
): string => {
  const body = derSequence(
    der(0xa0, derBytes(0x02, 2)),
    der(0x02, serial),
    signatureAlgorithm(issuer.key),
    issuer.name,
    derSequence(derTime(notBeforeMs), derTime(notAfterMs)),
    subject.name,
    publicKey(subject.key),
    der(0xa3, derSequence(...extensions)),
  )
  return toPem('CERTIFICATE', signed(issuer.key, body))
}

const isEd25519 = (key: KeyObject): boolean => key.asymmetricKeyType === 'ed25519'

const signatureAlgorithm = (key: KeyObject): Buffer =>
  derSequence(derOid(isEd25519(key) ? OID.ed25519 : OID.ecdsaWithSha256))

const signed = (key: KeyObject, body: Buffer): Buffer => {
  const signature = sign(isEd25519(key) ? null : 'sha256', body, key)
  return derSequence(body, signatureAlgorithm(key), der(0x03, Buffer.from([0]), signature))
}

const publicKey = (key: KeyObject): Buffer =>
  createPublicKey(key).export({ format: 'der', type: 'spki' })

const keyId = (key: KeyObject): Buffer =>
  createHash('sha256').update(publicKey(key)).digest().subarray(0, 20)

/** Differs for each key, since trust stores look a root up by its name. */
const authorityName = (key: KeyObject): Buffer =>
  commonName(`Serfnode local authority ${keyId(key).toString('hex', 0, 4)}`)

/** A longer name leaves the subject empty, which makes the extension critical (RFC 5280, 4.2.1.6). */
const serverNames = (name: string): { subject: Buffer; altName: Buffer } => {
  const names = derSequence(dnsName(name))
  return name.length > MAX_COMMON_NAME_LENGTH
    ? { subject: derSequence(), altName: extension(OID.subjectAltName, names, 'critical') }
    : { subject: commonName(name), altName: extension(OID.subjectAltName, names) }
}

const commonName = (name: string): Buffer =>
  derSequence(der(0x31, derSequence(derOid(OID.commonName), derString(0x0c, name))))

const dnsName = (name: string): Buffer => derString(0x82, name)

const extension = (oid: string, value: Buffer, critical?: 'critical'): Buffer =>
  derSequence(derOid(oid), ...(critical ? [derTrue()] : []), der(0x04, value))

/** Encodes a tag, a length and the contents. */
const der = (tag: number, ...parts: readonly Uint8Array[]): Buffer => {
  const body = Buffer.concat(parts)
  const { length } = body
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : undefined
  return Buffer.concat([Buffer.from([tag, ...(size ?? [0x82, length >> 8, length & 0xff])]), body])
}

const derSequence = (...parts: readonly Uint8Array[]): Buffer => der(0x30, ...parts)

const derBytes = (tag: number, ...bytes: readonly number[]): Buffer => der(tag, Buffer.from(bytes))

const derTrue = (): Buffer => derBytes(0x01, 0xff)

const derOid = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'))

const derString = (tag: number, value: string): Buffer => der(tag, Buffer.from(value, 'latin1'))

/** Years before 2050 have two digits (RFC 5280, 4.1.2.5). */
const derTime = (ms: number): Buffer => {
  const text = new Date(ms).toISOString().replace(/[-T:]|\.\d+/g, '')
  return text < '2050' ? derString(0x17, text.slice(2)) : derString(0x18, text)
}

/** Splits encoded elements that follow each other. Throws a RangeError if a length is cut off. */
const readElements = (bytes: Buffer = Buffer.alloc(0)): { tag: number; body: Buffer }[] => {
  const elements = []
  for (let at = 0; at < bytes.length; ) {
    const first = bytes.readUInt8(at + 1)
    const extra = first < 0x80 ? 0 : first - 0x80
    const start = at + 2 + extra
    const end = start + (first < 0x80 ? first : bytes.readUIntBE(at + 2, extra))
    elements.push({ tag: bytes.readUInt8(at), body: bytes.subarray(start, end) })
    at = end
  }
  return elements
}

const findElement = (bytes: Buffer | undefined, tag: number): Buffer | undefined =>
  readElements(bytes).find((element) => element.tag === tag)?.body
