// Finds the entries of a tar stream, and passes their bytes on unchanged. A library that unpacks and packs
// them again would lose holes, binary attributes, and names that are no UTF-8.
import { CommandError } from '../../../lib/command-error.ts'

export const BLOCK_BYTES = 512
export const END_MARK = Buffer.alloc(2 * BLOCK_BYTES)
/** The long names and attributes of one entry. */
const MAX_HEADER_BYTES = 16 << 20

export type TarEntry = {
  path: string
  /** For a hard link: the path of its file. */
  linked: string | undefined
  size: number
  /** All blocks before its content. */
  header: Buffer
}

export const damagedError = (reason: string): CommandError =>
  new CommandError('failed', `the input is no complete tar archive: ${reason}`)

const padded = (size: number): number => Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES

const readText = (bytes: Buffer, start = 0, length = bytes.length): string =>
  bytes.toString('utf8', start, start + length).split('\0', 1)[0] ?? ''

const readOctal = (block: Buffer, start: number, length: number): number =>
  Number.parseInt(readText(block, start, length), 8)

/** The checksum counts its own field as spaces. */
const checksum = (block: Buffer): number =>
  block.reduce((sum, byte, index) => sum + (index >= 148 && index < 156 ? 32 : byte), 0)

const checkSize = (size: number, max = Number.MAX_SAFE_INTEGER): number => {
  if (Number.isInteger(size) && size >= 0 && size <= max) return size
  throw damagedError('an entry has an invalid size')
}

/** Each record of a pax header is `LENGTH KEY=VALUE\n`. */
function* parsePax(records: Buffer): Generator<[key: string, value: string]> {
  for (let rest = records; rest.length > 0; ) {
    const length = Number.parseInt(rest.toString('latin1', 0, 12), 10)
    const [, key, value = ''] = /^\d+ ([^=]+)=(.*)\n$/s.exec(rest.toString('utf8', 0, length)) ?? []
    if (key === undefined) throw damagedError('an extended header is damaged')
    yield [key, value]
    rest = rest.subarray(length)
  }
}

/** Passes an archive on, and fails if it ends before its end mark. Without `keepsEnd` it drops that. */
export async function* requireWholeTar(
  input: AsyncIterable<Uint8Array>,
  keepsEnd = true,
): AsyncGenerator<Buffer> {
  const reader = createTarReader(input)
  try {
    for (let entry = await reader.next(); entry; entry = await reader.next()) {
      yield entry.header
      yield* reader.content(entry)
    }
    // A stream reports its failure only at its end.
    for await (const bytes of reader.rest()) if (keepsEnd) yield bytes
  } finally {
    await reader.close()
  }
}

export type TarReader = ReturnType<typeof createTarReader>

/** For the pax format. After `next`, the caller reads that entry's `content` to its end. */
export const createTarReader = (input: AsyncIterable<Uint8Array>) => {
  const chunks = input[Symbol.asyncIterator]()
  let buffered: Buffer = Buffer.alloc(0)

  /** Resolves to fewer bytes only at the end of the input. */
  const peek = async (length: number): Promise<Buffer> => {
    while (buffered.length < length) {
      const { done, value } = await chunks.next()
      if (done) break
      buffered = Buffer.concat([buffered, value])
    }
    return buffered.subarray(0, length)
  }
  const read = async (length: number): Promise<Buffer> => {
    const bytes = await peek(length)
    if (bytes.length < length) throw damagedError('it is cut off')
    buffered = buffered.subarray(length)
    return bytes
  }

  /** Undefined at the end mark. */
  const next = async (): Promise<TarEntry | undefined> => {
    const readHeader = async (): Promise<Buffer> => {
      const block = await read(BLOCK_BYTES)
      if (readOctal(block, 148, 8) !== checksum(block)) throw damagedError('a header is damaged')
      return block
    }
    if ((await peek(END_MARK.length)).equals(END_MARK)) return undefined
    const first = await readHeader()
    const isExtended = readText(first, 156, 1) === 'x'
    const paxBytes = isExtended ? checkSize(readOctal(first, 124, 12), MAX_HEADER_BYTES) : 0
    const records = await read(padded(paxBytes))
    const pax = new Map(parsePax(records.subarray(0, paxBytes)))
    const block = isExtended ? await readHeader() : first
    const type = readText(block, 156, 1)
    // Other types, such as a global header, could change the names of the entries that follow.
    if (!/^[0-6]$/.test(type)) throw damagedError('an entry has an unknown type')
    const name = [readText(block, 345, 155), readText(block, 0, 100)].filter(Boolean).join('/')
    const size = Number(pax.get('size') ?? readOctal(block, 124, 12))
    return {
      path: pax.get('GNU.sparse.name') ?? pax.get('path') ?? name,
      linked: type === '1' ? (pax.get('linkpath') ?? readText(block, 157, 100)) : undefined,
      // Only a file has content. tar would take that of a folder for further entries.
      size: checkSize(size, type === '0' ? undefined : 0),
      header: isExtended ? Buffer.concat([first, records, block]) : block,
    }
  }

  return {
    peek,
    next,
    async *content({ size }: TarEntry, { isPadded = true } = {}): AsyncGenerator<Buffer> {
      for (let left = isPadded ? padded(size) : size; left > 0; ) {
        await peek(1)
        const bytes = await read(Math.min(left, buffered.length || 1))
        left -= bytes.length
        yield bytes
      }
    },
    /** All that has not been read. */
    async *rest(): AsyncGenerator<Buffer> {
      while ((await peek(1)).length > 0) yield await read(buffered.length)
    },
    close: async (): Promise<void> => void (await chunks.return?.()),
  }
}
