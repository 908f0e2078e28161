import { randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import type { CredentialStore } from '../credentials.ts'
import { DockerError, isDockerError } from '../errors.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { toConnectionError } from '../transport/wire-errors.ts'
import { type GrpcMethod, serveGrpc } from './grpc.ts'
import { getString, readFields, writeBytes } from './protobuf.ts'

/** The connection on which BuildKit asks for what a build needs of us. */
export type BuildKitSession = {
  /** By which a build finds it, and the context in it. */
  query: { session: string; remote: string }
  /** Aborts with the reason when the context cannot be read to its end. */
  broken: AbortSignal
  close(): void
}

type Offer = {
  deed: string
  context: AsyncIterable<unknown>
  logins: CredentialStore | undefined
  signal: AbortSignal | undefined
}

const MESSAGE_BYTES = 1 << 20
const SERVING = Buffer.from([8, 1])
/** What engines without BuildKit say, and proxies that let only some calls through. */
const NO_SESSIONS = [403, 404, 501]

/** Docker Hub's registry has another name than its images. Most images need no login: then it is empty. */
const login = async (host: string, logins: CredentialStore | undefined): Promise<Buffer> => {
  const ref = host === 'registry-1.docker.io' ? 'any' : `${host}/any`
  const known = await logins?.forImage(ref).catch(() => undefined)
  if (!known) return Buffer.alloc(0)
  if ('identitytoken' in known) return writeBytes(2, Buffer.from(known.identitytoken))
  const { username, password } = known
  return Buffer.concat([writeBytes(1, Buffer.from(username)), writeBytes(2, Buffer.from(password))])
}

const methodsOf = (
  { deed, context, logins }: Offer,
  broken: AbortController,
): Record<string, GrpcMethod> => ({
  '/grpc.health.v1.Health/Check': async function* () {
    yield SERVING
  },
  '/moby.filesync.v1.Auth/Credentials': async function* (request) {
    yield await login(getString(readFields(await request()), 1), logins)
  },
  '/moby.upload.v1.Upload/Pull': async function* () {
    try {
      for await (const chunk of context as AsyncIterable<Buffer>) {
        for (let at = 0; at < chunk.length; at += MESSAGE_BYTES) {
          yield writeBytes(1, chunk.subarray(at, at + MESSAGE_BYTES))
        }
      }
    } catch (error) {
      broken.abort(toConnectionError(deed, error, { at: 'the build context' }))
      throw error
    }
  },
})

/** Undefined when the engine has no sessions: then it is no BuildKit that builds there, as with Podman. */
export const openSession = async (
  { upgrade }: EngineConnection,
  offer: Offer,
): Promise<BuildKitSession | undefined> => {
  const { deed, signal } = offer
  const id = randomUUID()
  const headers = { Upgrade: 'h2c', 'X-Docker-Expose-Session-Uuid': id }
  const call = { deed, method: 'POST' as const, path: '/session', headers, lasts: true, signal }
  const opened = await upgrade(call).catch((error: unknown) => {
    if (isDockerError(error) && NO_SESSIONS.includes(Number(error.facts['status'])))
      return undefined
    throw error
  })
  if (!opened) return undefined
  const { socket } = opened
  if (!socket) throw new DockerError('malformed', `${deed}: the engine opened no session`)
  const broken = new AbortController()
  serveGrpc(socket, methodsOf(offer, broken))
  return {
    query: { session: id, remote: `http://buildkit-session/${id}` },
    broken: broken.signal,
    close: () => {
      socket.destroy()
      // A build that failed early has not asked for it.
      if (offer.context instanceof Readable) offer.context.destroy()
    },
  }
}
