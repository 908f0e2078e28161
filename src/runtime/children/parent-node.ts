import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { IdentityVariables } from '../../spec/container/variables.ts'
import type { ProtectedPaths } from '../volumes/shareable-mounts.ts'

/** The node that children belong to. */
export type ParentNode = ProtectedPaths & {
  containerId: string
  containerName: string
  /** The node's display name. */
  node: string
  cluster: string
  /** Its Serf member name, which is `id` in /me.json and the other documents. */
  memberId: string
  /** Whether `memberId` may have changed since the children were started. */
  isRenamed?: boolean
  /** The variables that describe the node to its children. */
  identity?: IdentityVariables
  inspect: ContainerInspect
}
