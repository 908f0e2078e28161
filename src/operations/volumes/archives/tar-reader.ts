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
  /** The length of all blocks before its content. */
  headerBytes: number
}

export const damagedError = (reason: string): CommandError =>
  new CommandError('failed', `the input is no complete tar archive: ${reason}`)

const padded = (size: number): number => Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES

const readText = (block: Buffer, start: number, length: number): string => {
  const end = block.indexOf(0, start)
  return block.toString('utf8', start, Math.min(end < 0 ? BLOCK_BYTES : end, start + length))
}

const readOctal = (block: Buffer, start: number, length: number): number =>
  Number.parseInt(readText(block, start, length), 8)

const checkHeader = (bytes: Buffer, start: number): Buffer => {
  const block = bytes.subarray(start, start + BLOCK_BYTES)
  let sum = 0
  // The checksum counts its own field as spaces.
  for (let at = 0; at < BLOCK_BYTES; at++) sum += at >= 148 && at < 156 ? 32 : (block[at] ?? 0)
  if (readOctal(block, 148, 8) !== sum) throw damagedError('a header is damaged')
  return block
}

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

/** The entry with which `bytes` begin, or undefined for the end mark. If they are too few to tell, how many it takes. */
const parseEntry = (bytes: Buffer): TarEntry | undefined | number => {
  if (bytes.length < END_MARK.length) return END_MARK.length
  if (END_MARK.compare(bytes, 0, END_MARK.length) === 0) return undefined
  const first = checkHeader(bytes, 0)
  const isExtended = readText(first, 156, 1) === 'x'
  const paxBytes = isExtended ? checkSize(readOctal(first, 124, 12), MAX_HEADER_BYTES) : 0
  const headerBytes = isExtended ? 2 * BLOCK_BYTES + padded(paxBytes) : BLOCK_BYTES
  if (bytes.length < headerBytes) return headerBytes
  const pax = new Map(parsePax(bytes.subarray(BLOCK_BYTES, BLOCK_BYTES + paxBytes)))
  const block = isExtended ? checkHeader(bytes, headerBytes - BLOCK_BYTES) : first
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
    headerBytes,
  }
}

/** Passes an archive on, and fails if it ends before its end mark. Without `keepsEnd` it drops that. */
export async function* requireWholeTar(
  input: AsyncIterable<Uint8Array>,
  keepsEnd = true,
): AsyncGenerator<Buffer> {
  const reader = createTarReader(input)
  try {
    yield* reader.entries(() => true)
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
  const demand = async (length: number): Promise<void> => {
    if ((await peek(length)).length < length) throw damagedError('it is cut off')
  }
  async function* read(length: number): AsyncGenerator<Buffer> {
    for (let left = length; left > 0; ) {
      await demand(1)
      const bytes = buffered.subarray(0, left)
      buffered = buffered.subarray(bytes.length)
      left -= bytes.length
      yield bytes
    }
  }
  /** The entry that `next` would read. Undefined at the end mark. */
  const peekEntry = async (): Promise<TarEntry | undefined> => {
    for (;;) {
      const entry = parseEntry(buffered)
      if (typeof entry !== 'number') return entry
      await demand(entry)
    }
  }

  return {
    peek,
    peekEntry,
    next: async (): Promise<TarEntry | undefined> => {
      const entry = await peekEntry()
      buffered = buffered.subarray(entry?.headerBytes)
      return entry
    },
    content: ({ size }: TarEntry, { isPadded = true } = {}) => read(isPadded ? padded(size) : size),
    /** Whole entries, up to the first that is not wanted. Those that have arrived go on in one piece. */
    async *entries(isWanted: (entry: TarEntry) => boolean): AsyncGenerator<Buffer> {
      for (;;) {
        let length = 0
        let entry: ReturnType<typeof parseEntry> = await peekEntry()
        while (typeof entry === 'object' && isWanted(entry)) {
          length += entry.headerBytes + padded(entry.size)
          entry = parseEntry(buffered.subarray(length))
        }
        if (length === 0) return
        yield* read(length)
      }
    },
    /** All that has not been read. */
    async *rest(): AsyncGenerator<Buffer> {
      while ((await peek(1)).length > 0) yield* read(buffered.length)
    },
    close: async (): Promise<void> => void (await chunks.return?.()),
  }
}
