import type { RequestOptions } from 'node:https'

/** How `node:http` gets a connection: a path, an address or an agent. */
type ConnectionTarget = Pick<
  RequestOptions,
  'socketPath' | 'host' | 'port' | 'agent' | 'servername'
>

/** How to reach an engine: over a unix socket, TCP, TLS or ssh. */
export type EngineEndpoint = {
  /** For messages: `/run/docker.sock`, `ssh://h1`. */
  at: string
  target: ConnectionTarget
  /** For long-lived streams, if they must not occupy the shared connection pool. */
  streamTarget?: ConnectionTarget
  /** Closes what all calls share, such as an ssh login. */
  close?(): Promise<void>
}

/** Uses no pool: an idle connection that the engine has closed would fail the next call. */
export const unixEndpoint = (socketPath: string): EngineEndpoint => ({
  at: socketPath,
  // Deriving a server name compiles Node's pattern of IPv6 addresses, which takes milliseconds.
  target: { socketPath, agent: false, servername: '' },
})
