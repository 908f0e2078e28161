import { Readable } from 'node:stream'
import { DockerError, isDockerError } from '../errors.ts'
import {
  type EngineConnection,
  type EngineStream,
  readAll,
  withIdleTimeout,
} from '../transport/connection.ts'
import { apiPath } from '../transport/path.ts'
import { malformedError } from '../transport/wire-errors.ts'

const MAX_FILE_BYTES = 1 << 20
// Headers and padding around one file.
const MAX_TAR_BYTES = MAX_FILE_BYTES + (64 << 10)
const MAX_LINKS = 8
// The engine reports Go's file mode bits.
const GO_SYMLINK = 2 ** 27
const GO_DIRECTORY = 2 ** 31
const GO_NOT_A_FILE = [GO_DIRECTORY, 2 ** 26, 2 ** 25, 2 ** 24, 2 ** 21, 2 ** 19]

export type FileToWrite = {
  /** Relative to the target directory. Missing parent directories are created. */
  name: string
  content: Uint8Array | string
  mode: number
  /** Default 0. */
  uid?: number
  /** Default: the same as `uid`. */
  gid?: number
}

export type ContainerPath =
  | { type: 'file' | 'directory' | 'other' }
  /** `target` is absolute, and fully resolved inside the container. */
  | { type: 'symlink'; target: string }

export type ArchiveApi = {
  /** Unpacks a tar, given as bytes or a stream, into the existing directory `path`. The container may be stopped. */
  putArchive(
    id: string,
    path: string,
    tar: Uint8Array | AsyncIterable<unknown>,
    /** `copyUIDGID`: what `docker cp --archive` asks for. */
    options?: { copyUIDGID?: boolean },
  ): Promise<void>
  /** What is at `path`, without following a last symlink; undefined if nothing is. */
  statPath(id: string, path: string): Promise<ContainerPath | undefined>
  /** A tar of the file or directory at `path`. It excludes tmpfs mounts. */
  getArchive(id: string, path: string): Promise<Readable>
  /**
   * Reads a file of up to 1 MiB as text, following symlinks; undefined if it does not exist. Rejects with
   * `not-found` if the container does not exist, and `bad-request` if the path is too large or not a file.
   */
  readFile(id: string, path: string): Promise<string | undefined>
  /** Creates or replaces files in the existing directory `dir`. */
  writeFiles(id: string, dir: string, files: FileToWrite[]): Promise<void>
}

/** Loaded on demand: most commands do not need it and must start quickly. */
const importTarStream = () => import('tar-stream')

type PathStat = { name: string; size: number; mode: number; linkTarget: string }

export const createArchiveApi = ({
  json,
  open,
  timeoutMs,
  writeTimeoutMs,
}: EngineConnection): ArchiveApi => {
  const openArchive = (
    operation: string,
    id: string,
    path: string,
    method: 'GET' | 'HEAD' = 'GET',
  ): Promise<EngineStream> =>
    open({
      operation,
      method,
      path: apiPath('containers', id, 'archive'),
      query: { path },
      timeoutMs: writeTimeoutMs,
    })

  const putArchive: ArchiveApi['putArchive'] = async (id, path, tar, { copyUIDGID } = {}) => {
    await json({
      operation: `write into ${path} of container ${id}`,
      method: 'PUT',
      path: apiPath('containers', id, 'archive'),
      query: { path, noOverwriteDirNonDir: true, copyUIDGID },
      headers: { 'Content-Type': 'application/x-tar' },
      body: tar instanceof Uint8Array ? Buffer.from(tar) : tar,
      timeoutMs: writeTimeoutMs,
    })
  }

  const readFile = async (id: string, path: string, links = 0): Promise<string | undefined> => {
    const operation = `read ${path} of container ${id}`
    const opened = await openArchive(operation, id, path).catch(undefinedIfNoFile)
    if (!opened) return undefined
    const stat = parsePathStat(opened, operation)
    const isRegularFile = toContainerPath(stat).type === 'file'
    if (isRegularFile && stat.size <= MAX_FILE_BYTES) {
      const { data } = await readAll(withIdleTimeout(opened, timeoutMs), operation, MAX_TAR_BYTES)
      return extractFile(data, operation)
    }
    opened.close()
    if (hasBit(stat.mode, GO_SYMLINK) && links < MAX_LINKS && stat.linkTarget) {
      return readFile(id, stat.linkTarget, links + 1)
    }
    const reason = isRegularFile ? `larger than ${MAX_FILE_BYTES} bytes` : 'not a file'
    throw new DockerError('bad-request', `${operation}: ${reason}`)
  }

  return {
    putArchive,

    async statPath(id, path) {
      const operation = `find ${path} in container ${id}`
      const opened = await openArchive(operation, id, path, 'HEAD')
        // The response to HEAD has no body, and so does not say what is wrong.
        .catch((error: unknown) =>
          isDockerError(error, 'server') ? openArchive(operation, id, path) : Promise.reject(error),
        )
        .catch(undefinedIfNoFile)
      opened?.close()
      return opened && toContainerPath(parsePathStat(opened, operation))
    },

    async getArchive(id, path) {
      const opened = await openArchive(`read ${path} of container ${id}`, id, path)
      return Readable.from(withIdleTimeout(opened, timeoutMs), { objectMode: false })
    },

    readFile: (id, path) => readFile(id, path),

    async writeFiles(id, dir, files) {
      const tar = (await importTarStream()).pack()
      for (const { name, content, mode, uid = 0, gid = uid } of files) {
        tar.entry({ name, mode, uid, gid }, Buffer.from(content as Uint8Array))
      }
      tar.finalize()
      const chunks: Buffer[] = []
      for await (const chunk of tar) chunks.push(chunk as Buffer)
      await putArchive(id, dir, Buffer.concat(chunks))
    },
  }
}

const hasBit = (mode: number, bit: number): boolean => Math.floor(mode / bit) % 2 === 1

const toContainerPath = ({ mode, linkTarget }: PathStat): ContainerPath => {
  if (hasBit(mode, GO_SYMLINK)) return { type: 'symlink', target: linkTarget }
  if (hasBit(mode, GO_DIRECTORY)) return { type: 'directory' }
  return { type: GO_NOT_A_FILE.some((bit) => hasBit(mode, bit)) ? 'other' : 'file' }
}

/** A 404 means either no such file or no such container. */
const undefinedIfNoFile = (error: unknown): undefined => {
  if (isDockerError(error, 'not-found') && !/no such container/i.test(error.message)) return
  throw error
}

const parsePathStat = ({ headers }: EngineStream, operation: string): PathStat => {
  const header = String(headers['x-docker-container-path-stat'] ?? '')
  try {
    const stat = JSON.parse(Buffer.from(header, 'base64').toString('utf8'))
    if (typeof stat.mode === 'number' && typeof stat.size === 'number') return stat
  } catch {
    // Reported below, together with the header.
  }
  throw malformedError(operation, 'the response has no valid file metadata', header)
}

const extractFile = async (tar: Buffer, operation: string): Promise<string> => {
  const unpacked = (await importTarStream()).extract()
  unpacked.end(tar)
  try {
    for await (const entry of unpacked) {
      const { text } = await readAll(entry as AsyncIterable<Buffer>, operation, MAX_FILE_BYTES)
      if (entry.header.type === 'file' || entry.header.type === 'contiguous-file') return text
    }
  } catch (error) {
    throw malformedError(operation, 'the archive is truncated', '', error)
  }
  throw malformedError(operation, 'the archive is empty', '')
}
