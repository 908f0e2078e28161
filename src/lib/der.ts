/** A value of ASN.1 in DER: its tag, its length and what it holds. */
export const der = (tag: number, ...parts: readonly Uint8Array[]): Buffer => {
  const body = Buffer.concat(parts)
  const { length } = body
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : undefined
  return Buffer.concat([Buffer.from([tag, ...(size ?? [0x82, length >> 8, length & 0xff])]), body])
}

export const derSequence = (...parts: readonly Uint8Array[]): Buffer => der(0x30, ...parts)

/** An object identifier, in the bytes that DER has for it. */
export const derOid = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'))

export const derString = (tag: number, value: string): Buffer =>
  der(tag, Buffer.from(value, 'latin1'))
