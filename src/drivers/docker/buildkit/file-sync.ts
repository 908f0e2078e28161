// Sends a folder to BuildKit. We list every entry, and BuildKit requests the content of the files
// that have changed since its last build, by their position in that list.
//
//   Packet { 1: type, 2: Stat, 3: id, 4: data }
//   Stat   { 1: path, 2: mode, 5: size, 6: modification time in ns, 7: link target }
import { GRPC_STATUS, GrpcError, type GrpcMethod } from './grpc.ts'
import { getNumber, getString, readFields, writeBytes, writeNumber } from './protobuf.ts'

export type FolderEntry = {
  /** Relative, with slashes. */
  path: string
  /** The permission bits. */
  mode: number
  mtime: Date
} & (
  | { type: 'directory' }
  | { type: 'symlink'; target: string }
  | { type: 'file'; size: number; read(): AsyncIterable<Buffer> | Iterable<Buffer> }
)

/**
 * Lists a folder depth first, with the names in byte order. If there are `wanted` paths, the build
 * reads only those, and the rest may be left out.
 */
export type SharedFolder = (
  wanted: readonly string[],
) => AsyncIterable<FolderEntry> | Iterable<FolderEntry>

export const FILE_SYNC_METHOD = '/moby.filesync.v1.FileSync/DiffCopy'

const PACKET = { stat: 0, request: 1, data: 2, finish: 3, error: 4 } as const
const GO_TYPE_BITS = { file: 0, directory: 2 ** 31, symlink: 2 ** 27 } as const
/** Go keeps setuid, setgid and the sticky bit elsewhere than Unix does. */
const GO_SPECIAL_BITS = [
  [0o4000, 2 ** 23],
  [0o2000, 2 ** 22],
  [0o1000, 2 ** 20],
] as const

const toGoMode = ({ type, mode }: FolderEntry): number =>
  GO_SPECIAL_BITS.reduce(
    (sum, [unix, go]) => sum + (mode & unix ? go : 0),
    GO_TYPE_BITS[type] + (mode & 0o777),
  )

const statPacket = (entry: FolderEntry): Buffer =>
  writeBytes(
    2,
    writeBytes(1, entry.path),
    writeNumber(2, toGoMode(entry)),
    writeNumber(5, entry.type === 'file' ? entry.size : 0),
    writeNumber(6, BigInt(entry.mtime.getTime()) * 1_000_000n),
    writeBytes(7, entry.type === 'symlink' ? entry.target : ''),
  )

/** Without data, it ends the file. */
const dataPacket = (id: number, data: Buffer | string = ''): Buffer =>
  Buffer.concat([writeNumber(1, PACKET.data), writeNumber(3, id), writeBytes(4, data)])

export const createFileSync = (
  folders: Readonly<Record<string, SharedFolder>>,
  onSent: (bytes: number) => void,
): GrpcMethod =>
  async function* ({ messages, metadata }) {
    const [name = ''] = metadata('dir-name')
    const folder = Object.hasOwn(folders, name) ? folders[name] : undefined
    if (!folder) throw new GrpcError(GRPC_STATUS.notFound, `no folder ${name} is shared`)
    // Paths that are not ASCII arrive encoded, and then the whole folder is sent.
    const wanted = metadata('followpaths-encoded').length > 0 ? [] : metadata('followpaths')
    const entries: FolderEntry[] = []
    for await (const entry of folder(wanted)) {
      entries.push(entry)
      yield statPacket(entry)
    }
    yield writeNumber(1, PACKET.stat)

    for await (const message of messages) {
      const packet = readFields(message)
      const [type, id] = [getNumber(packet, 1), getNumber(packet, 3)]
      if (type === PACKET.error) throw new Error(getString(packet, 4))
      if (type === PACKET.finish) return yield writeNumber(1, PACKET.finish)
      const entry = entries[id]
      if (type !== PACKET.request || entry?.type !== 'file')
        throw new Error(`invalid request for entry ${id} of ${name}`)
      for await (const chunk of entry.read()) {
        if (chunk.length > 0) yield dataPacket(id, chunk)
        onSent(chunk.length)
      }
      yield dataPacket(id)
    }
  }
