/** A message's values by their field numbers: bytes of strings and messages, or numbers. */
export type ProtobufFields = Record<number, (Buffer | number)[]>

/** Reads a message of protobuf without its schema. Throws RangeError when it is cut or none. */
export const readFields = (message: Buffer): ProtobufFields => {
  const fields: ProtobufFields = {}
  let at = 0
  const varint = (): number => {
    let value = 0
    for (let power = 1; ; power *= 128) {
      const byte = message.readUInt8(at++)
      value += (byte % 128) * power
      if (byte < 128) return value
    }
  }
  const bytes = (length: number): Buffer => {
    at += length
    if (at > message.length) throw new RangeError('the message is cut')
    return message.subarray(at - length, at)
  }
  while (at < message.length) {
    const key = varint()
    const kind = key % 8
    if (![0, 1, 2, 5].includes(kind)) throw new RangeError(`no field is of kind ${kind}`)
    const value = kind === 0 ? varint() : bytes(kind === 1 ? 8 : kind === 5 ? 4 : varint())
    const field = Math.floor(key / 8)
    fields[field] = [...(fields[field] ?? []), value]
  }
  return fields
}

/** The messages in a repeated field. */
export const getMessages = (fields: ProtobufFields, field: number): ProtobufFields[] =>
  (fields[field] ?? []).flatMap((value) => (Buffer.isBuffer(value) ? [readFields(value)] : []))

/** A field of text; empty when it is not there, as protobuf leaves out what is empty. */
export const getString = (fields: ProtobufFields, field: number): string =>
  String(fields[field]?.at(-1) ?? '')

/** One field with a length: bytes, text or a message. */
export const writeBytes = (field: number, data: Buffer): Buffer =>
  Buffer.concat([Buffer.from([field * 8 + 2, ...varintOf(data.length)]), data])

const varintOf = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varintOf(Math.floor(value / 128))]
