import { randomUUID } from 'node:crypto'
import type { CredentialStore } from '../credentials.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { toConnectionError } from '../transport/wire-errors.ts'
import { connectSession } from './control.ts'
import { createFileSync, FILE_SYNC_METHOD, type SharedFolder } from './file-sync.ts'
import { GRPC_STATUS, GrpcError, type GrpcMethod, readRequest, serveGrpc } from './grpc.ts'
import { getString, writeBytes } from './protobuf.ts'
import { createSshMethods } from './ssh-forward.ts'

/** What a build may request from this machine. None of it becomes part of the image unless a step copies it. */
export type SessionResources = {
  /** By name. BuildKit reads the build context from `context`, and the Dockerfile from `dockerfile`. */
  folders?: Readonly<Record<string, SharedFolder>>
  /** BuildKit keeps a copy of the folders under this key, and then requests only the changed files. */
  foldersKey?: string
  /** For `RUN --mount=type=secret`, by id. */
  secrets?: ReadonlyMap<string, Buffer>
  /** For `RUN --mount=type=ssh`: the path of an agent's socket, by id. */
  sshAgents?: ReadonlyMap<string, string>
}

/** The connection over which BuildKit requests files, secrets and registry credentials. */
export type BuildKitSession = {
  id: string
  /** Where BuildKit finds the tar stream of the build context. */
  uploadUrl: string
  /** Aborts with the reason if the context cannot be read completely. */
  contextFailed: AbortSignal
  close(): void
}

type SessionOptions = SessionResources & {
  operation: string
  context: AsyncIterable<unknown>
  /** Gets the size of each part of a file of `folders` that is sent. */
  onSent(bytes: number): void
  logins: CredentialStore | undefined
  signal: AbortSignal | undefined
}

const MAX_MESSAGE_BYTES = 1 << 20
const SERVING = Buffer.from([8, 1])

/** Docker Hub's registry host differs from the name in image references. No credentials give an empty message. */
const encodeCredentials = async (
  host: string,
  logins: CredentialStore | undefined,
): Promise<Buffer> => {
  const ref = host === 'registry-1.docker.io' ? 'any' : `${host}/any`
  const credentials = await logins?.forImage(ref).catch(() => undefined)
  if (!credentials) return Buffer.alloc(0)
  if ('identitytoken' in credentials) return writeBytes(2, credentials.identitytoken)
  const { username, password } = credentials
  return Buffer.concat([writeBytes(1, username), writeBytes(2, password)])
}

const createMethods = (
  {
    operation,
    context,
    onSent,
    logins,
    folders = {},
    secrets,
    sshAgents = new Map(),
  }: SessionOptions,
  contextFailed: AbortController,
): Record<string, GrpcMethod> => ({
  '/grpc.health.v1.Health/Check': async function* () {
    yield SERVING
  },
  '/moby.filesync.v1.Auth/Credentials': async function* (call) {
    yield await encodeCredentials(getString(await readRequest(call), 1), logins)
  },
  '/moby.buildkit.secrets.v1.Secrets/GetSecret': async function* (call) {
    const id = getString(await readRequest(call), 1)
    const secret = secrets?.get(id)
    if (!secret) throw new GrpcError(GRPC_STATUS.notFound, `secret ${id}: not found`)
    yield writeBytes(1, secret)
  },
  ...createSshMethods(sshAgents),
  [FILE_SYNC_METHOD]: createFileSync(folders, onSent),
  '/moby.upload.v1.Upload/Pull': async function* () {
    try {
      for await (const chunk of context as AsyncIterable<Buffer>) {
        for (let offset = 0; offset < chunk.length; offset += MAX_MESSAGE_BYTES) {
          yield writeBytes(1, chunk.subarray(offset, offset + MAX_MESSAGE_BYTES))
        }
      }
    } catch (error) {
      contextFailed.abort(toConnectionError(operation, error, { at: 'the build context' }))
      throw error
    }
  },
})

/** Undefined if the engine has no sessions, like Podman. It then builds without BuildKit. */
export const openSession = async (
  engine: EngineConnection,
  options: SessionOptions,
): Promise<BuildKitSession | undefined> => {
  const { operation, foldersKey = '', signal } = options
  const id = randomUUID()
  const headers = {
    'X-Docker-Expose-Session-Uuid': id,
    'X-Docker-Expose-Session-Sharedkey': foldersKey,
    // The only method that BuildKit calls just if it is announced.
    'X-Docker-Expose-Session-Grpc-Method': FILE_SYNC_METHOD,
  }
  const socket = await connectSession(engine, { operation, signal }, headers)
  if (!socket) return undefined
  const contextFailed = new AbortController()
  serveGrpc(socket, createMethods(options, contextFailed))
  return {
    id,
    uploadUrl: `http://buildkit-session/${id}`,
    contextFailed: contextFailed.signal,
    close: () => socket.destroy(),
  }
}
