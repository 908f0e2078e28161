import type { HostEngine } from '../../connect/engine/cluster-engines.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'

export type MountDeps = ClusterConnection & {
  /** Of the reachable hosts, this one first. */
  engines: readonly HostEngine[]
  /** The engine is at a socket of this machine. */
  isLocalEngine: boolean
  /** The text of the program `path-probe`, if not the installed one. */
  probeProgram?: string
  progress: Progress
  context: OperationContext
}
