import { mergeChanges } from '../../../lib/feed.ts'
import type { Catalog } from '../catalog.ts'
import type { ReplicaSource } from '../replicas/replica-catalog.ts'
import type { RoleDetailsSource } from '../role-details.ts'
import { type ConsulClient, type ConsulModel, toConsulModel } from './model.ts'

/** Where this node's children reach each port under its own number. Both keep their identity. */
export type LocalAddresses = {
  /** By member name. */
  nodes(): ReadonlyMap<string, string>
  /** By replica id. */
  replicas(): Readonly<Record<string, string>>
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

export type ModelSources = {
  catalog: Pick<Catalog, 'snapshot'> & Pick<LocalAddresses, 'changes'>
  replicas: ReplicaSource
  roleDetails: RoleDetailsSource
  addresses: LocalAddresses
}

/** Builds the model of each kind of client when it is first read after a change. */
export const createConsulModels = ({ catalog, replicas, roleDetails, addresses }: ModelSources) => {
  const models = new Map<string, ConsulModel>()
  let inputs: readonly unknown[] = []
  return {
    /** Returns the same object until something changes. */
    of: (client: ConsulClient): ConsulModel => {
      const sources = {
        catalog: catalog.snapshot(),
        listing: replicas.snapshot(),
        roleDetails: roleDetails.snapshot(),
        nodeAddresses: addresses.nodes(),
        replicaAddresses: addresses.replicas(),
      }
      if (Object.values(sources).some((input, index) => input !== inputs[index])) models.clear()
      inputs = Object.values(sources)
      const model = models.get(clientKey(client)) ?? toConsulModel(sources, client)
      models.set(clientKey(client), model)
      return model
    },
    changes: mergeChanges([catalog, replicas, roleDetails, addresses]),
  }
}

export const clientKey = (client: ConsulClient): string =>
  client.type === 'replica' ? client.service : client.type
