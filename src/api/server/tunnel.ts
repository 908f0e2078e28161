import type { IncomingMessage } from 'node:http'
import { type Duplex, pipeline } from 'node:stream'
import type { NodeApi } from './node-api.ts'
import { type GrantedRight, isPeerRight } from './rights.ts'

/**
 * `CONNECT <host id>` leads to the Docker engine of a host. It is for those who may run any container there anyway:
 * the control socket, and nodes that have the secret. All others are cut off.
 */
export const createTunnel =
  ({ projects }: Pick<NodeApi, 'projects'>, right: GrantedRight) =>
  async ({ url = '' }: IncomingMessage, socket: Duplex): Promise<void> => {
    socket.on('error', () => socket.destroy())
    const isAllowed = right === 'run' || isPeerRight(right)
    // The caller knows which host it could not reach.
    const engine =
      isAllowed && (await projects?.engine(url, right === 'run').catch(() => undefined))
    if (!engine) return void socket.destroy()
    const end = (): void => {
      socket.destroy()
      engine.destroy()
    }
    // A command's output goes on when its input has ended.
    socket.allowHalfOpen = true
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    socket.pipe(engine)
    pipeline(engine, socket, end)
  }
