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

/** An integer or enum field; 0 if it is absent. */
export const getNumber = (fields: ProtobufFields, field: number): number =>
  Number(fields[field]?.at(-1) ?? 0)

export const getBytes = (fields: ProtobufFields, field: number): Buffer => {
  const value = fields[field]?.at(-1)
  return Buffer.isBuffer(value) ? value : Buffer.alloc(0)
}

/** A `map<string, string>` field. */
export const getMap = (fields: ProtobufFields, field: number): Record<string, string> =>
  Object.fromEntries(
    getMessages(fields, field).map((entry) => [getString(entry, 1), getString(entry, 2)]),
  )

/** Encodes one length-delimited field: bytes, a string, or a message given as its fields. */
export const writeBytes = (field: number, ...parts: (Buffer | string)[]): Buffer => {
  const data = parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part))
  const length = data.reduce((sum, part) => sum + part.length, 0)
  return Buffer.concat([Buffer.from([field * 8 + 2, ...encodeVarint(BigInt(length))]), ...data])
}

export const writeNumber = (field: number, value: number | bigint): Buffer =>
  Buffer.from([field * 8, ...encodeVarint(BigInt.asUintN(64, BigInt(value)))])

export const writeMap = (field: number, map: Readonly<Record<string, string>>): Buffer =>
  Buffer.concat(
    Object.entries(map).map(([key, value]) =>
      writeBytes(field, writeBytes(1, key), writeBytes(2, value)),
    ),
  )

const encodeVarint = (value: bigint): number[] =>
  value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...encodeVarint(value / 128n)]
