// The connections to the engine's BuildKit. Docker upgrades requests for /grpc and /session to HTTP/2.
// API 1.53 deprecates both: the engine's socket now takes gRPC directly, and a session is then a
// call of BuildKit's API. The old routes come first, since proxies of the socket know only those.
import { type ClientHttp2Session, connect } from 'node:http2'
import { Duplex } from 'node:stream'
import { DockerError, isDockerError } from '../errors.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { callGrpc, frameMessage, openCall, readMessages } from './grpc.ts'
import { getBytes, readFields, writeBytes } from './protobuf.ts'

export const CONTROL = '/moby.buildkit.v1.Control'

type Request = { operation: string; signal: AbortSignal | undefined }

/** The statuses from engines without BuildKit, and from proxies that filter the API. */
const UNSUPPORTED_STATUSES = [403, 404, 501]
const DIRECT_GRPC_API_MINOR = 53

type GrpcConnection = { client: ClientHttp2Session; close(): void }

/** Each call reports the errors of the connection. */
const toConnection = (socket: Duplex): GrpcConnection => {
  const client = connect('http://docker', { createConnection: () => socket })
  for (const each of [client, socket]) each.on('error', () => {})
  const close = (): void => {
    client.destroy()
    socket.destroy()
  }
  return { client, close }
}

const upgradeTo = async (
  { upgrade }: EngineConnection,
  path: string,
  { operation, signal }: Request,
  headers: Record<string, string> = {},
): Promise<Duplex> => {
  const call = { operation, path, headers: { Upgrade: 'h2c', ...headers }, signal }
  const { socket } = await upgrade({ ...call, method: 'POST', isLongLived: true })
  if (socket) return socket
  throw new DockerError('malformed', `${operation}: the engine did not switch to HTTP/2 at ${path}`)
}

/** Undefined if BuildKit does not answer on the engine's socket. */
const connectDirectly = async (
  engine: EngineConnection,
  { signal }: Request,
): Promise<GrpcConnection | undefined> => {
  if (await engine.isPodman()) return undefined
  const { client, close } = toConnection(await engine.dial())
  const timer = setTimeout(close, engine.writeTimeoutMs)
  signal?.addEventListener('abort', close, { once: true })
  client.once('close', () => signal?.removeEventListener('abort', close))
  try {
    signal?.throwIfAborted()
    for await (const _ of callGrpc(client, `${CONTROL}/ListWorkers`, Buffer.alloc(0)));
    return { client, close }
  } catch {
    close()
    signal?.throwIfAborted()
    return undefined
  } finally {
    clearTimeout(timer)
  }
}

const unreachableError = (operation: string): DockerError =>
  new DockerError(
    'bad-request',
    `${operation}: this engine has no /session and /grpc, and does not answer gRPC on its socket; connect to it without a proxy, or build the image with docker build and name it in the file`,
  )

/** Connects to BuildKit's own API. An abort closes the connection. */
export const connectControl = async (
  engine: EngineConnection,
  request: Request,
): Promise<GrpcConnection> => {
  try {
    return toConnection(await upgradeTo(engine, '/grpc', request))
  } catch (error) {
    if (!isDockerError(error, 'not-found')) throw error
    const direct = await connectDirectly(engine, request)
    if (direct) return direct
    throw unreachableError(request.operation)
  }
}

/** The connection over which BuildKit calls this machine. Undefined if the engine has no sessions. */
export const connectSession = async (
  engine: EngineConnection,
  request: Request,
  headers: Record<string, string>,
): Promise<Duplex | undefined> => {
  try {
    return await upgradeTo(engine, '/session', request, headers)
  } catch (error) {
    if (!isDockerError(error) || !UNSUPPORTED_STATUSES.includes(Number(error.facts['status'])))
      throw error
    if (error.code !== 'not-found') return undefined
  }
  const direct = await connectDirectly(engine, request)
  if (direct) return tunnelSession(direct, headers)
  if (Number((await engine.newestApiVersion()).split('.')[1]) < DIRECT_GRPC_API_MINOR)
    return undefined
  throw unreachableError(request.operation)
}

/** The call `Session` carries the bytes of the connection, both ways, in messages of { 1: bytes }. */
const tunnelSession = (
  { client, close }: GrpcConnection,
  headers: Record<string, string>,
): Duplex => {
  const call = openCall(client, `${CONTROL}/Session`, headers)
  const messages = readMessages(call)
  const socket = new Duplex({
    read() {
      messages.next().then(
        ({ done, value }) => this.push(done ? null : getBytes(readFields(value), 1)),
        (error) => this.destroy(error),
      )
    },
    write: (chunk, _, done) => void call.write(frameMessage(writeBytes(1, chunk)), done),
    destroy(error, done) {
      close()
      done(error)
    },
  })
  call.on('error', (error) => socket.destroy(error))
  // The build reports that its session has ended.
  return socket.on('error', () => {})
}
