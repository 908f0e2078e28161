import type { Docker } from '../drivers/docker/client.ts'
import type { EngineChoice } from '../drivers/docker/endpoint/resolve.ts'
import type { Screen } from '../lib/terminal/screen.ts'

/** Where a command runs, and which engine it is for. Connections are opened on first use. */
export type ConnectContext = {
  /** The options that choose the engine. */
  engine: EngineChoice
  env: NodeJS.ProcessEnv
  /** For progress and warnings. */
  err: Screen
  /** Aborts on Ctrl-C and SIGTERM. */
  signal: AbortSignal
  /** Whether this process runs inside a node. */
  inNode: boolean
  /** The node's runtime folder, `/run/serfnode`. */
  runDir: string
  /**
   * Connects to the engine chosen by `engine`, DOCKER_HOST or the current context; else the local
   * one.
   */
  docker(): Promise<Docker>
}
