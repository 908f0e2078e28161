import { PbfReader, PbfWriter } from 'pbf'

const [VARINT, BYTES] = [0, 2]

/** A message's values by field number: numbers, or the bytes of strings and nested messages. */
export type ProtobufFields = Record<number, (Buffer | number)[]>

/** Decodes a protobuf message without its schema. Throws if it is truncated or invalid. */
export const readFields = (message: Buffer): ProtobufFields => {
  const fields: ProtobufFields = {}
  const reader = new PbfReader(message)
  for (let field = reader.nextField(); field; field = reader.nextField()) {
    if (reader.type !== VARINT && reader.type !== BYTES) continue
    const value = reader.type === VARINT ? reader.readVarint() : (reader.readBytes() as Buffer)
    fields[field] = [...(fields[field] ?? []), value]
  }
  if (reader.pos > message.length) throw new RangeError('the message is truncated')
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
export const writeBytes = (field: number, ...parts: (Buffer | string)[]): Buffer =>
  encode((writer) =>
    writer.writeBytesField(field, Buffer.concat(parts.map((part) => Buffer.from(part)))),
  )

export const writeNumber = (field: number, value: number | bigint): Buffer =>
  encode((writer) => writer.writeVarintField(field, Number(value)))

export const writeMap = (field: number, map: Readonly<Record<string, string>>): Buffer =>
  Buffer.concat(
    Object.entries(map).map(([key, value]) =>
      writeBytes(field, writeBytes(1, key), writeBytes(2, value)),
    ),
  )

const encode = (write: (writer: PbfWriter) => void): Buffer => {
  const writer = new PbfWriter()
  write(writer)
  return Buffer.from(writer.finish())
}
