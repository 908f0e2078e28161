import type { Docker } from '../drivers/docker/client.ts'
import type { EngineChoice } from '../drivers/docker/endpoint/resolve.ts'
import type { SshAddress } from '../drivers/docker/endpoint/ssh-args.ts'
import type { Screen } from '../lib/terminal/screen.ts'

/** A command's connection to a remembered cluster, through whichever of its hosts answers. */
export type ClusterSession = {
  name: string
  /** Connects, and resolves to the address of the host in use. */
  address(): Promise<SshAddress>
  /**
   * For a long-lived command after a failure: changes to another host unless the present one still
   * answers. `context.docker()` then gives that engine. Throws if none answers, and may be repeated.
   */
  reconnect(): Promise<void>
}

/** Where a command runs, and which engine it is for. Connections are opened on first use. */
export type ConnectContext = {
  /** The options that choose the engine. With `cluster`, it is that of an arbitrary host. */
  engine: EngineChoice & {
    cluster?: ClusterSession
    /** How advice begins, if that does not follow from the options. */
    prefix?: string
  }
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
