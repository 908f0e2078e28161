import { randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import type { CredentialStore } from '../credentials.ts'
import { DockerError, isDockerError } from '../errors.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { toConnectionError } from '../transport/wire-errors.ts'
import { type GrpcMethod, serveGrpc } from './grpc.ts'
import { getString, readFields, writeBytes } from './protobuf.ts'

/** The connection over which BuildKit requests the build context and registry credentials. */
type BuildKitSession = {
  /** The build parameters that identify the session and its context. */
  query: { session: string; remote: string }
  /** Aborts with the reason if the context cannot be read completely. */
  contextFailed: AbortSignal
  close(): void
}

type SessionOptions = {
  operation: string
  context: AsyncIterable<unknown>
  logins: CredentialStore | undefined
  signal: AbortSignal | undefined
}

const MAX_MESSAGE_BYTES = 1 << 20
const SERVING = Buffer.from([8, 1])
/** The statuses from engines without BuildKit, and from proxies that filter the API. */
const UNSUPPORTED_STATUSES = [403, 404, 501]

/** Docker Hub's registry host differs from the name in image references. No credentials give an empty message. */
const encodeCredentials = async (
  host: string,
  logins: CredentialStore | undefined,
): Promise<Buffer> => {
  const ref = host === 'registry-1.docker.io' ? 'any' : `${host}/any`
  const credentials = await logins?.forImage(ref).catch(() => undefined)
  if (!credentials) return Buffer.alloc(0)
  if ('identitytoken' in credentials) return writeBytes(2, Buffer.from(credentials.identitytoken))
  const { username, password } = credentials
  return Buffer.concat([writeBytes(1, Buffer.from(username)), writeBytes(2, Buffer.from(password))])
}

const createMethods = (
  { operation, context, logins }: SessionOptions,
  contextFailed: AbortController,
): Record<string, GrpcMethod> => ({
  '/grpc.health.v1.Health/Check': async function* () {
    yield SERVING
  },
  '/moby.filesync.v1.Auth/Credentials': async function* (request) {
    yield await encodeCredentials(getString(readFields(await request()), 1), logins)
  },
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
  { upgrade }: EngineConnection,
  options: SessionOptions,
): Promise<BuildKitSession | undefined> => {
  const { operation, signal } = options
  const id = randomUUID()
  const headers = { Upgrade: 'h2c', 'X-Docker-Expose-Session-Uuid': id }
  const call = {
    operation,
    method: 'POST' as const,
    path: '/session',
    headers,
    isLongLived: true,
    signal,
  }
  const opened = await upgrade(call).catch((error: unknown) => {
    if (isDockerError(error) && UNSUPPORTED_STATUSES.includes(Number(error.facts['status'])))
      return undefined
    throw error
  })
  if (!opened) return undefined
  const { socket } = opened
  if (!socket) throw new DockerError('malformed', `${operation}: the engine opened no session`)
  const contextFailed = new AbortController()
  serveGrpc(socket, createMethods(options, contextFailed))
  return {
    query: { session: id, remote: `http://buildkit-session/${id}` },
    contextFailed: contextFailed.signal,
    close: () => {
      socket.destroy()
      // A build that failed early never requested the context.
      if (options.context instanceof Readable) options.context.destroy()
    },
  }
}
