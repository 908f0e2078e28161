import type { ClientRequestArgs } from 'node:http'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import type { EngineEndpoint } from '../endpoint/endpoint.ts'

/** Over TLS, the engine speaks HTTP/2 only if the handshake has asked for it. */
const HTTP2_OPTIONS = { ALPNProtocols: ['h2'] } as ClientRequestArgs

/** Opens a connection in the way that `node:http` would, outside any pool. It may still be connecting. */
export const dial = ({ target, streamTarget = target }: EngineEndpoint): Promise<Duplex> =>
  new Promise((resolve, reject) => {
    const { agent, socketPath, host, port } = streamTarget
    if (typeof agent !== 'object')
      return resolve(socketPath ? connect(socketPath) : connect(Number(port), host ?? undefined))
    const socket = agent.createConnection(HTTP2_OPTIONS, (error, opened) =>
      error ? reject(error) : resolve(opened),
    )
    if (socket) resolve(socket)
  })
