// Up to 1.0.0, for running hosts. A new node probes the replicas that it adopts, and one of that version
// reports them as starting meanwhile. That is no event.
import type { CatalogReplica } from '../../cluster/catalog/replicas/schema.ts'

export const isProbedAgain = (before: CatalogReplica, after: CatalogReplica): boolean =>
  before.health === 'ready' &&
  after.health === 'starting' &&
  before.host === after.host &&
  before.since === after.since
