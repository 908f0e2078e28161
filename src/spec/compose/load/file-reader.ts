import { describeReadError, MAX_FILE_BYTES } from '../../yaml/read-file.ts'

/** Resolves to undefined if the file does not exist, and rejects with any other error. */
export type ReadFile = (path: string) => Promise<string | undefined>

type ReadResult =
  | { type: 'text'; text: string }
  | { type: 'absent' | 'folder' | 'unreadable'; problem: string }

export type FileReader = (path: string) => Promise<ReadResult>

/** Reads each file once: many services share a file, and a pipe has its content only once. */
export const createFileReader = (readFile: ReadFile): FileReader => {
  const results = new Map<string, Promise<ReadResult>>()
  return (path) => {
    const result = results.get(path) ?? read(path, readFile)
    results.set(path, result)
    return result
  }
}

/** Old Mac editors and some exports end their lines with a carriage return alone. */
const withLineFeeds = (text: string): string =>
  text.includes('\n') ? text : text.replaceAll('\r', '\n')

const read = async (path: string, readFile: ReadFile): Promise<ReadResult> => {
  try {
    const text = await readFile(path)
    if (text === undefined) return { type: 'absent', problem: 'no such file' }
    if (Buffer.byteLength(text) <= MAX_FILE_BYTES)
      return { type: 'text', text: withLineFeeds(text) }
    return { type: 'unreadable', problem: 'more than 1 MiB' }
  } catch (error) {
    const isFolder = (error as NodeJS.ErrnoException).code === 'EISDIR'
    return { type: isFolder ? 'folder' : 'unreadable', problem: describeReadError(error) }
  }
}
