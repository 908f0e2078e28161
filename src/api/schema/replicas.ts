import * as v from 'valibot'
import { REPLICA_HEALTHS } from '../../cluster/catalog/replicas/schema.ts'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { PortsSchema } from './catalog.ts'
import { IndexSchema } from './common.ts'

const DnsNameSchema = v.optional(
  describedString('The name by which children reach it. Absent if nodes must not connect to it.'),
)

export const CatalogReplicaSchema = v.strictObject({
  id: describedString('Such as `shop/web/2`.'),
  project: v.string(),
  service: v.string(),
  number: CountSchema,
  host: v.optional(describedString('The name of its host. Absent while it has none.')),
  health: described(v.picklist(REPLICA_HEALTHS), 'Only a `ready` replica gets connections.'),
  reason: v.optional(describedString('Why it is not ready.')),
  address: v.optional(describedString('Its address on its default or its first network.')),
  addresses: described(v.record(v.string(), v.string()), 'Its IPv4 address on each network.'),
  dns_name: DnsNameSchema,
  ports: PortsSchema,
  labels: v.record(v.string(), v.string()),
})

export const CatalogReplicasSchema = v.strictObject({
  index: IndexSchema,
  stale: described(v.boolean(), 'No host is responding. This is the last known state.'),
  services: v.array(
    v.strictObject({
      project: v.string(),
      name: v.string(),
      wanted: CountSchema,
      ready: CountSchema,
      dns_name: DnsNameSchema,
    }),
  ),
  replicas: v.array(CatalogReplicaSchema),
})
