// An exec takes 60 to 100 ms, so one carries all of a command's connections to a node's control
// socket: requests, and tunnels to the engines of other hosts. It starts with the first of them, and
// ends when it is idle, or with the command or the node. The next connection starts another.
import { type Duplex, PassThrough } from 'node:stream'
import type { Docker } from '../../drivers/docker/client.ts'
import { noAnswer } from '../api/node-error.ts'
import { createHttpLink, type NodeLink } from '../api/node-link.ts'
import { watchedExec } from '../engine/watched-exec.ts'
import { BridgeChannel } from './channel.ts'
import { createFrameDecoder, encodeFrame } from './frames.ts'
import { BRIDGE_PROCESS } from './program.ts'

type BridgeEngine = Pick<Docker, 'execStream' | 'version'>

const IDLE_MS = 5_000

/** The running bridges of each engine, by container. */
const bridges = new WeakMap<BridgeEngine, Map<string, () => Duplex>>()

/** A new connection to the control socket of the node in container `id`. */
export const connectControlSocket = (docker: BridgeEngine, id: string): Duplex => {
  const running = bridges.get(docker) ?? new Map<string, () => Duplex>()
  const openChannel = running.get(id) ?? startBridge(docker, id, () => running.delete(id))
  bridges.set(docker, running.set(id, openChannel))
  return openChannel()
}

export const createBridgeLink = (docker: BridgeEngine, id: string): NodeLink =>
  createHttpLink(() => connectControlSocket(docker, id))

const startBridge = (docker: BridgeEngine, id: string, onEnd: () => void): (() => Duplex) => {
  const channels = new Map<number, BridgeChannel>()
  const stdin = new PassThrough()
  const ended = new AbortController()
  const { signal } = ended
  signal.addEventListener('abort', onEnd)
  const idleTimer = setTimeout(() => channels.size === 0 && ended.abort(), IDLE_MS).unref()
  let opened = 0

  const dispatchFrames = async (): Promise<never> => {
    const { output } = await watchedExec(docker, id, { ...BRIDGE_PROCESS, stdin, signal })
    const decode = createFrameDecoder()
    for await (const { stream, data } of output) {
      if (stream === 'stderr') throw noAnswer('malformed', data.toString().trim())
      for (const frame of decode(data)) channels.get(frame.channel)?.receive(frame)
    }
    throw noAnswer('lost', 'the node has stopped')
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
