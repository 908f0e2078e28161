/** A message's values by field number: numbers, or the bytes of strings and nested messages. */
export type ProtobufFields = Record<number, (Buffer | number)[]>

/** Decodes a protobuf message without its schema. Throws RangeError if it is truncated or invalid. */
export const readFields = (message: Buffer): ProtobufFields => {
  const fields: ProtobufFields = {}
  let offset = 0
  const readVarint = (): number => {
    let value = 0
    for (let power = 1; ; power *= 128) {
      const byte = message.readUInt8(offset++)
      value += (byte % 128) * power
      if (byte < 128) return value
    }
  }
  const readBytes = (length: number): Buffer => {
    offset += length
    if (offset > message.length) throw new RangeError('the message is truncated')
    return message.subarray(offset - length, offset)
  }
  while (offset < message.length) {
    const key = readVarint()
    const wireType = key % 8
    if (![0, 1, 2, 5].includes(wireType)) throw new RangeError(`unknown wire type ${wireType}`)
    const value =
      wireType === 0
        ? readVarint()
        : readBytes(wireType === 1 ? 8 : wireType === 5 ? 4 : readVarint())
    const field = Math.floor(key / 8)
    fields[field] = [...(fields[field] ?? []), value]
  }
  return fields
}

/** The messages in a repeated field. */
export const getMessages = (fields: ProtobufFields, field: number): ProtobufFields[] =>
  (fields[field] ?? []).flatMap((value) => (Buffer.isBuffer(value) ? [readFields(value)] : []))

/** A string field. Protobuf omits empty values, so an absent one is empty. */
export const getString = (fields: ProtobufFields, field: number): string =>
  String(fields[field]?.at(-1) ?? '')

/** Encodes one length-delimited field: bytes, a string or a message. */
export const writeBytes = (field: number, data: Buffer): Buffer =>
  Buffer.concat([Buffer.from([field * 8 + 2, ...encodeVarint(data.length)]), data])

const encodeVarint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...encodeVarint(Math.floor(value / 128))]
