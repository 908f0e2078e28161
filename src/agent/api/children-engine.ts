// What `serfnode exec` on another machine gets in place of this node's Docker engine: a socket that
// passes on only the calls of an unprivileged exec in a child of this node. The secret of the cluster
// must not give root on a machine that is no host.
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { readBytes } from '../../api/server/read-body.ts'
import { describeError } from '../../lib/errors.ts'
import { joinStreams } from '../../lib/net.ts'

type ChildrenEngineOptions = {
  /** Where to listen. */
  path: string
  /** The real engine. */
  socketPath: string
  /** Resolves to the container's id if it is a child of this node. Rejects with a reason for the user. */
  findChild(container: string): Promise<string | undefined>
  signal: AbortSignal
}

const MAX_BODY_BYTES = 256 * 1024
const REQUEST_TIMEOUT_MS = 15_000
const VERSION = String.raw`^(/v[\d.]{1,8})?`
const CREATE = new RegExp(String.raw`${VERSION}/containers/(\w[\w.-]{0,255})/exec$`)
/** Only whoever has created an exec knows its id. */
const START = new RegExp(`${VERSION}/exec/[0-9a-f]{64}/start$`)
const OTHERS = new RegExp(
  String.raw`${VERSION}/(_ping|exec/[0-9a-f]{64}/(json|resize\?[\w=&]{0,40}))$`,
)

/** Resolves when it listens. */
export const serveChildrenEngine = async (options: ChildrenEngineOptions): Promise<void> => {
  const { path, socketPath, findChild, signal } = options

  /** The request to pass on. Throws if it is not allowed. */
  const authorize = async (url: string, body: Buffer): Promise<{ url: string; body: Buffer }> => {
    if (START.test(url) || OTHERS.test(url)) return { url, body }
    const [, version = '', container] = CREATE.exec(url) ?? []
    const id = container && (await findChild(container))
    if (!id) throw new Error('another node may only run commands in the children of this one')
    const { Cmd, Env, User, WorkingDir, Tty, AttachStdin, AttachStdout, AttachStderr, Privileged } =
      JSON.parse(body.toString())
    if (Privileged) throw new Error("--privileged works only on the node's own machine")
    // Listed one by one, because the engine would also read `privileged`.
    const allowed = { Cmd, Env, User, WorkingDir, Tty, AttachStdin, AttachStdout, AttachStderr }
    return { url: `${version}/containers/${id}/exec`, body: Buffer.from(JSON.stringify(allowed)) }
  }

  const send = (method: string | undefined, url: string, body: Buffer, headers = {}) =>
    request({
      socketPath,
      method,
      path: url,
      headers: { 'content-type': 'application/json', 'content-length': body.length, ...headers },
      signal,
    }).end(body)

  const onRequest = async (message: IncomingMessage, response: ServerResponse): Promise<void> => {
    try {
      const { url, body } = await authorize(
        message.url ?? '',
        await readBytes(message, MAX_BODY_BYTES),
      )
      // An error after the response has begun also ends `answer`.
      const sent = send(message.method, url, body).on('error', () => {})
      const [answer] = (await once(sent, 'response')) as [IncomingMessage]
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders()
      await pipeline(answer, response).catch(() => answer.destroy())
    } catch (error) {
      response.writeHead(403, { 'content-type': 'application/json', connection: 'close' })
      response.end(JSON.stringify({ message: describeError(error) }))
    }
  }

  /** The client's bytes reach the engine only once that has left HTTP. */
  const onUpgrade = async (
    message: IncomingMessage,
    client: Duplex,
    head: Buffer,
  ): Promise<void> => {
    client.on('error', () => client.destroy())
    const { url = '', headers } = message
    const length = Number(headers['content-length'] ?? 0)
    if (!START.test(url) || !(length <= MAX_BODY_BYTES)) return void client.destroy()
    client.unshift(head)
    const body = await readExactly(client, length)
    if (!body) return void client.destroy()
    send('POST', url, body, { connection: 'Upgrade', upgrade: 'tcp' })
      .on('error', () => client.destroy())
      .on('response', (answer) => [answer, client].map((stream) => stream.destroy()))
      .on('upgrade', (_, engine, output) => {
        client.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n')
        client.write(output)
        // A command's output continues after its input has ended.
        engine.allowHalfOpen = true
        joinStreams(client, engine)
      })
  }

  await rm(path, { force: true })
  const server = createServer({ requestTimeout: REQUEST_TIMEOUT_MS }, onRequest)
  server.on('upgrade', onUpgrade)
  // `listen` binds synchronously, so the socket never exists with wider permissions.
  const previousUmask = process.umask(0o177)
  server.listen({ path, signal })
  process.umask(previousUmask)
  await once(server, 'listening')
}

/** Undefined if the bytes do not arrive in time. */
const readExactly = (stream: Duplex, length: number): Promise<Buffer | undefined> =>
  new Promise((resolve) => {
    if (length === 0) return resolve(Buffer.alloc(0))
    const finish = (bytes?: Buffer): void => {
      clearTimeout(timer)
      stream.off('readable', onReadable)
      resolve(bytes?.length === length ? bytes : undefined)
    }
    const onReadable = (): void => {
      const bytes = stream.read(length)
      if (bytes) finish(bytes)
    }
    const timer = setTimeout(finish, REQUEST_TIMEOUT_MS).unref()
    // One listener for all parts: a new one is called at once for a buffered part,
    // and a loop of those blocks the agent.
    stream.on('readable', onReadable)
  })
