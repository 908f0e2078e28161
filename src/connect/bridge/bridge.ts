// An exec takes 60 to 100 ms, so one carries all of a command's connections to a node's control
// socket: requests, and tunnels to the engines of other hosts. It starts with the first of them, and
// ends when it is idle, or with the command or the node. The next connection starts another.
import type { Duplex } from 'node:stream'
import type { Docker } from '../../drivers/docker/client.ts'
import { noAnswer } from '../api/node-error.ts'
import { createHttpLink, type NodeLink } from '../api/node-link.ts'
import { watchedExec } from '../engine/watched-exec.ts'
import { type BridgeProcess, multiplex } from './multiplex.ts'
import { BRIDGE_PROCESS } from './program.ts'

type BridgeEngine = Pick<Docker, 'execStream' | 'version'>

/** The running bridges of each engine, by container. */
const bridges = new WeakMap<BridgeEngine, Map<string, () => Duplex>>()

/** A new connection to the control socket of the node in container `id`. */
export const connectControlSocket = (docker: BridgeEngine, id: string): Duplex => {
  const running = bridges.get(docker) ?? new Map<string, () => Duplex>()
  const openChannel = running.get(id) ?? multiplex(execBridge(docker, id), () => running.delete(id))
  bridges.set(docker, running.set(id, openChannel))
  return openChannel()
}

export const createBridgeLink = (docker: BridgeEngine, id: string): NodeLink =>
  createHttpLink(() => connectControlSocket(docker, id))

/** Runs a bridge in a container of our image. */
export const execBridge = (
  docker: BridgeEngine,
  id: string,
  cmd = BRIDGE_PROCESS.cmd,
): BridgeProcess =>
  async function* (stdin, signal) {
    const { output } = await watchedExec(docker, id, { ...BRIDGE_PROCESS, cmd, stdin, signal })
    for await (const { stream, data } of output) {
      if (stream === 'stderr') throw noAnswer('malformed', data.toString().trim())
      yield data
    }
    throw noAnswer('lost', 'the node has stopped')
  }
