import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { InjectedFile } from '../../spec/types.ts'
import { readBytesFile, tryReadBytes } from '../../spec/yaml/read-file.ts'
import { TaskError } from '../errors.ts'

/** A child's configs and secrets, with the present content of those that are files in the node. */
export const readChildFiles = (files: readonly InjectedFile[]): Promise<FileToWrite[]> =>
  Promise.all(
    files.map(async ({ path, source, content, ...attributes }) => ({
      ...attributes,
      name: path.replace(/^\/+/, ''),
      content: source === undefined ? content : await readSource(source),
    })),
  )

const readSource = async (source: string): Promise<Buffer> => {
  const { bytes, problem } = await tryReadBytes(source, readBytesFile)
  if (bytes) return bytes
  throw new TaskError('file', `cannot read ${source} in the node: ${problem}`)
}
