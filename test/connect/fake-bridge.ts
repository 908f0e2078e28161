import { createServer } from 'node:http'
import { Duplex, PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { NodeError } from '../../src/connect/api/node-error.ts'
import { createFrameDecoder, encodeFrame, FRAME } from '../../src/connect/bridge/frames.ts'

type FakeRequest = { container: string; method: string; path: string; body: string }

/** The `execStream` of an engine whose nodes respond with `answer`, a stream of objects as lines. If it throws anything but a NodeError, the exec fails. */
export const fakeBridge =
  (answer: (request: FakeRequest) => unknown) =>
  async (container: string, { stdin, signal }: { stdin: Readable; signal?: AbortSignal }) => {
    const output = new PassThrough({ objectMode: true })
    signal?.addEventListener('abort', () => output.destroy())
    const server = createServer(async (request, response) => {
      const { method = '', url: path = '' } = request
      try {
        const result = await answer({ container, method, path, body: await text(request) })
        if (!(result instanceof Readable)) return void response.end(JSON.stringify(result))
        for await (const line of result) response.write(`${JSON.stringify(line)}\n`)
        response.end()
      } catch (error) {
        if (!(error instanceof NodeError)) output.destroy(error as Error)
        else response.writeHead(error.failure.status).end(JSON.stringify(error.failure))
      }
    })
    const sockets = new Map<number, Duplex>()
    // As a node does, it refuses a tunnel by closing the connection.
    server.on('connect', (_, socket) => {
      const [channel = 0] = [...sockets].find(([, each]) => each === socket) ?? []
      const data = encodeFrame({ channel, type: FRAME.close, data: Buffer.alloc(0) })
      output.write({ stream: 'stdout', data })
    })
    const accept = (channel: number): void => {
      const write = (data: Buffer, _: string, done: () => void) =>
        output.write(
          { stream: 'stdout', data: encodeFrame({ channel, type: FRAME.data, data }) },
          done,
        )
      sockets.set(channel, new Duplex({ read: () => {}, write }))
      server.emit('connection', sockets.get(channel))
    }
    const decode = createFrameDecoder()
    stdin.on('data', (chunk: Buffer) => {
      for (const { channel, type, data } of decode(chunk)) {
        if (type === FRAME.open) accept(channel)
        if (type === FRAME.data) sockets.get(channel)?.push(data)
      }
    })
    return { output }
  }
