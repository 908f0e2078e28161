import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { type Duplex, finished } from 'node:stream'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { joinHostPort } from '../../lib/net.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { notRunningError, selectReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { bridgeToReplica } from './replica-bridge.ts'
import { createServiceDialer, type DialTarget } from './service-dialer.ts'

export type PortPair = { local: number; remote: number }
type Forwarding = ProjectOptions & { service: string; ports: PortPair }

type ServeOptions = {
  /** 0 takes a free one. */
  port: number
  dial(): Promise<Duplex>
  /** One connection has failed. The port stays open. */
  onError(error: unknown): void
  signal: AbortSignal
}

const LOOPBACK = '127.0.0.1'
/** Below the usual limit of open files, here and in the helper. */
const MAX_CONNECTIONS = 500

/** Opens the local port until the command ends. Resolves to its address once the service has accepted a connection. */
export const forwardPort = async (
  { service, ports, ...options }: Forwarding,
  context: OperationContext,
): Promise<string> => {
  const { signal, err } = context
  let { projectName } = options
  let hasSearched = false
  const findTargets = async (): Promise<DialTarget[]> => {
    if (hasSearched) await context.engine.cluster?.reconnect()
    hasSearched = true
    const replicas = await selectReplicas(
      service,
      { ...options, ...(projectName && { projectName }) },
      context,
    )
    // While this project's `db` has no container, the name must not come to mean another project's.
    projectName = replicas[0]?.project ?? projectName
    const running = replicas.filter(({ isUp }) => isUp)
    if (running.length === 0) throw notRunningError(service)
    return running.map((replica) => ({
      name: `${replica.container}:${ports.remote}`,
      bridge: bridgeToReplica(replica, ports.remote),
    }))
  }
  const dial = createServiceDialer({ findTargets, signal })
  const onError = (error: unknown): void => warn(err, describeError(error))
  const port = await servePort({ port: ports.local, dial, onError, signal }).catch(
    (error: unknown) => {
      throw explainListenError(error, ports)
    },
  )
  const probe = await dial()
  probe.destroy()
  return joinHostPort(LOOPBACK, port)
}

const LISTEN_FAILURES: Record<string, string> = {
  EADDRINUSE: 'another program uses it',
  EACCES: 'only root may use it',
}

const explainListenError = (error: unknown, { local, remote }: PortPair): unknown => {
  const reason = LISTEN_FAILURES[(error as NodeJS.ErrnoException).code ?? '']
  if (!reason) return error
  const other = local + (local < 50_000 ? 10_000 : -10_000)
  return new CommandError('conflict', `open port ${local} of this machine: ${reason}`, {
    hint: `put another local port first, such as ${other}:${remote}, or 0:${remote} for any free one`,
  })
}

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
