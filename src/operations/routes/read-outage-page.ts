import { decodeFile } from '../../lib/strings.ts'
import { MAX_PAGE_BYTES } from '../../spec/ingress/route-values.ts'
import { readBytesFile, tryReadBytes } from '../../spec/yaml/read-file.ts'

/** The proxy declares the page as UTF-8, which overrides a `meta` element with another encoding. */
export const readOutagePage = async (
  path: string,
): Promise<{ text?: string; problem?: string }> => {
  const { bytes, problem } = await tryReadBytes(path, readBytesFile)
  if (!bytes) return { problem: `read ${path}: ${problem}` }
  const text = decodeFile(bytes)
  const size = Buffer.byteLength(text)
  if (/[\0\ufffd]/.test(text)) return { problem: `${path} is not UTF-8 text; save it as UTF-8` }
  if (text.trim() === '') return { problem: `${path} is empty` }
  if (size <= MAX_PAGE_BYTES) return { text }
  return {
    problem: `${path} has ${size} bytes, and may have ${MAX_PAGE_BYTES}; load large pictures from another site`,
  }
}
