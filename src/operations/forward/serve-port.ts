import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { type Duplex, finished } from 'node:stream'

type ServeOptions = {
  /** 0 takes a free one. */
  port: number
  dial(): Promise<Duplex>
  /** One connection has failed. The port stays open. */
  onError(error: unknown): void
  signal: AbortSignal
}

export const LOOPBACK = '127.0.0.1'
/** Below the usual limit of open files, here and in the helper. */
const MAX_CONNECTIONS = 500

/** Passes each connection to a port of the loopback on, until `signal` aborts. Resolves to the port. */
export const servePort = async ({ port, dial, onError, signal }: ServeOptions): Promise<number> => {
  const clients = new Set<Socket>()
  // After an orderly close, a client would take half a download for all of it.
  const reset = (client: Socket): void => void (client.destroyed || client.resetAndDestroy())
  signal.addEventListener('abort', () => clients.forEach(reset))

  const serve = (client: Socket): void => {
    const fail = (error: unknown): void => {
      if (!client.destroyed) onError(error)
      reset(client)
    }
    clients.add(client.on('error', () => {}).on('close', () => clients.delete(client)))
    dial().then((channel) => {
      finished(client, () => channel.destroy())
      finished(channel, { writable: false }, (error) =>
        error ? fail(error) : client.unpipe().resume(),
      )
      client.pipe(channel).pipe(client)
    }, fail)
  }
  const server = createServer({ allowHalfOpen: true, noDelay: true }, serve)
  server.maxConnections = MAX_CONNECTIONS
  server.on('drop', () =>
    onError(new Error(`refused a connection: ${MAX_CONNECTIONS} are open already`)),
  )
  await once(server.listen({ host: LOOPBACK, port, signal }), 'listening', { signal })
  return (server.on('error', onError).address() as AddressInfo).port
}
