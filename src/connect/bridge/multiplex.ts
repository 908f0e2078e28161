import { PassThrough, type Readable } from 'node:stream'
import { BridgeChannel } from './channel.ts'
import { createFrameDecoder, encodeFrame } from './frames.ts'

/** Runs the bridge's program until `signal` aborts. Yields its output, and throws when that ends. */
export type BridgeProcess = (stdin: Readable, signal: AbortSignal) => AsyncGenerator<Buffer, never>

const IDLE_MS = 5_000

/** Starts the process, and returns a function that opens a channel through it until `onEnd` is called. */
export const multiplex = (run: BridgeProcess, onEnd: () => void): (() => BridgeChannel) => {
  const channels = new Map<number, BridgeChannel>()
  const stdin = new PassThrough()
  const ended = new AbortController()
  ended.signal.addEventListener('abort', onEnd)
  const idleTimer = setTimeout(() => channels.size === 0 && ended.abort(), IDLE_MS).unref()
  let opened = 0

  const dispatchFrames = async (): Promise<void> => {
    const decode = createFrameDecoder()
    for await (const data of run(stdin, ended.signal))
      for (const frame of decode(data)) channels.get(frame.channel)?.receive(frame)
  }
  dispatchFrames().catch((error: Error) => {
    ended.abort()
    for (const channel of channels.values()) channel.fail(error)
  })

  return () => {
    const number = ++opened
    const channel = new BridgeChannel((type, data = Buffer.alloc(0)) =>
      stdin.write(encodeFrame({ channel: number, type, data })),
    )
    channels.set(number, channel)
    return channel.on('close', () => {
      channels.delete(number)
      idleTimer.refresh()
    })
  }
}
