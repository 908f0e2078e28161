import type { RequestOptions } from 'node:http'

/** How `node:http` gets a connection: a path, an address or an agent. */
export type ConnectionTarget = Pick<RequestOptions, 'socketPath' | 'host' | 'port' | 'agent'>

/** A way to an engine. The ways beyond a socket of this machine are in `endpoint/`. */
export type EngineEndpoint = {
  /** For messages: `/run/docker.sock`, `ssh://h1`. */
  at: string
  opening: ConnectionTarget
  /** For streams that may last as long as the program, where those need a way of their own. */
  lasting?: ConnectionTarget
  /** Ends what was opened for all calls together. */
  close?(): Promise<void>
}

/**
 * No pool: an idle connection that the engine closed meanwhile would fail the next call.
 */
export const unixEndpoint = (socketPath: string): EngineEndpoint => ({
  at: socketPath,
  opening: { socketPath, agent: false },
})
