import type { PeerChannel } from '../../agent/cluster/peer-channel.ts'
import type { BootRecord } from '../../agent/node/boot.ts'
import type { LocalEngine } from '../../agent/node/local-node.ts'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { PersistedTable } from '../../cluster/store/table-file.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { Logger } from '../../lib/log.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import type { OwnPauses } from '../../runtime/volumes/copies/own-pauses.ts'
import type { LocalReplicas } from '../../scheduler/claims.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'

export type PolicyContext = {
  /** The id of this host. */
  self: string
  table: PersistedTable
  engine: LocalEngine
  boot: Pick<BootRecord, 'cluster'>
  catalog: Catalog
  channel: Pick<PeerChannel, 'fetch'>
  remoteEngines(view: ClusterView): readonly { id: string; name: string; docker: Docker }[]
  pauses: OwnPauses
  view(): ClusterView | undefined
  local(): Pick<LocalReplicas, 'containers' | 'volumes'> | undefined
  observed(): ObservedReplicas | undefined
  problems(): readonly ClusterProblem[]
  /** Requests a pass of the scheduler, and with it an `update` of each policy. */
  wake(): void
  log: Logger
  signal: AbortSignal
}

/** `update` returns after how many milliseconds it must be called again, at the latest. */
export type HostPolicy = { update(view: ClusterView): number }
