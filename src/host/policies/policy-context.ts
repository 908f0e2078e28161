import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import type { PersistedTable } from '../../cluster/store/table-file.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { ContainerLogLine } from '../../drivers/docker/log-lines.ts'
import type { Logger } from '../../lib/log.ts'
import type { AlertRequest } from '../../policies/alerts/format-alert.ts'
import type { OwnPauses } from '../../runtime/volumes/copies/own-pauses.ts'
import type { SecretIdentity } from '../../scheduler/ingress/exposed-keys.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { TemplateSettings } from '../../spec/types.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'
import type { HostState } from '../host-state.ts'
import type { HostNetwork } from '../network/host-network.ts'

export type PolicyContext = {
  /** The id of this host. */
  self: string
  table: PersistedTable
  /** The name of the cluster. */
  cluster: string
  secret(): SecretIdentity
  /** `image` is that of the node, and `socket` the engine's socket as a path on the host. */
  engine: { docker: Docker; image: string; socket: string }
  readLogLines(...request: Parameters<Docker['logs']>): AsyncIterable<ContainerLogLine>
  catalog: Pick<Catalog, 'snapshot'>
  channel: {
    fetch(member: Member, path: string, maxBytes: number, signal: AbortSignal): Promise<Buffer>
  }
  /** Resolves to undefined, or to why it has failed. Without a request it sends a heartbeat. */
  sendAlert(
    url: string,
    request: AlertRequest | undefined,
    limits: { timeoutMs: number; signal: AbortSignal },
  ): Promise<string | undefined>
  remoteEngines(view: ClusterView): readonly { id: string; name: string; docker: Docker }[]
  /** Installs `text` in a running container, and runs `command`. Resolves to undefined, or to why that has failed. */
  deliverFile(
    container: ContainerInspect,
    file: Omit<TemplateSettings, 'every'>,
  ): Promise<string | undefined>
  ingressExports: HostNetwork['ingressExports']
  pauses: OwnPauses
  state: Readonly<HostState>
  /** Milliseconds of a monotonic clock. */
  now(): number
  problems(): readonly ClusterProblem[]
  /** Requests a pass of the scheduler, and with it an `update` of each policy. */
  wake(): void
  log: Logger
  signal: AbortSignal
}

/** `update` returns after how many milliseconds it must be called again, at the latest. */
export type HostPolicy = { update(view: ClusterView): number }
