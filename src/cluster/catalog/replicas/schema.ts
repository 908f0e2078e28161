// The Compose half of the catalog: hosts, services and replicas. Hosts derive it from their records
// and send it to the other nodes, so the field names are a wire format. Names, addresses and ports
// end up in DNS and in the proxy's configuration, and are checked for that.

import { isIP } from 'node:net'
import * as v from 'valibot'
import {
  CountSchema,
  dictionary,
  PortSchema,
  readonlyArray,
  StringListSchema,
} from '../../../lib/json-schemas.ts'

export const REPLICA_HEALTHS = [
  'waiting',
  'starting',
  'ready',
  'unhealthy',
  'crash-loop',
  'stopped',
  'done',
  'unknown',
] as const

/** Only `ready` replicas get connections. `done`: it exited with 0. `unknown`: its host does not report. */
export type ReplicaHealth = (typeof REPLICA_HEALTHS)[number]

const NameSchema = v.pipe(v.string(), v.regex(/^\w[\w.-]{0,127}$/))
const AddressSchema = v.pipe(
  v.string(),
  v.check((text) => isIP(text) !== 0 && !text.includes('%')),
)

const CatalogHostSchema = v.object({
  id: v.string(),
  name: v.string(),
  /** The member name of its node. */
  member: v.string(),
  state: v.fallback(v.picklist(['up', 'lost', 'left']), 'up'),
  address: v.optional(AddressSchema),
  /** The port at which the proxies of other nodes reach its replicas. */
  proxy_port: v.optional(PortSchema),
})

const CatalogServiceSchema = v.object({
  /** `PROJECT/NAME`. */
  id: v.string(),
  project: NameSchema,
  name: NameSchema,
  wanted: CountSchema,
  /** Its other names within the project. */
  aliases: readonlyArray(NameSchema),
  /** The networks that span the hosts. The default network, or else the primary one, comes first. */
  networks: StringListSchema,
  /** Nodes and other projects may connect to it. */
  exported: v.boolean(),
  /** Those of the Compose file in its order, or without any, those of the image. */
  ports: readonlyArray(
    v.object({
      number: PortSchema,
      protocol: v.picklist(['tcp', 'udp']),
      /** Its number on all hosts, if it has a fixed one. */
      published: v.optional(PortSchema),
    }),
  ),
  labels: dictionary(v.string()),
  /** The latest release whose rollout has ended. `at` is when it began, in Unix ms. */
  release: v.optional(
    v.object({
      id: v.string(),
      number: CountSchema,
      /** Such as `5@h1`, if two releases have that number. */
      name: v.optional(v.string()),
      outcome: v.string(),
      at: v.optional(v.number()),
      reason: v.optional(v.string()),
    }),
  ),
})

const CatalogReplicaSchema = v.object({
  /** `PROJECT/SERVICE/INSTANCE`. */
  id: v.string(),
  /** The id of its service. */
  service: v.string(),
  number: CountSchema,
  /** Unique within the service: the number, and for a global service a part of the host's id. */
  instance: NameSchema,
  /** The id of its host. Absent while it has none. */
  host: v.optional(v.string()),
  health: v.fallback(v.picklist(REPLICA_HEALTHS), 'unknown'),
  /** Why it is not ready, if that is known. */
  reason: v.optional(v.string()),
  /** Changes with each start of a container. */
  run: v.optional(v.string()),
  /** When its container entered its state, in Unix ms. */
  since: v.optional(v.number()),
  /** By network name. The host's own network is `host`. */
  addresses: dictionary(AddressSchema),
})

export const ReplicaListingSchema = v.object({
  hosts: readonlyArray(CatalogHostSchema),
  services: readonlyArray(CatalogServiceSchema),
  replicas: readonlyArray(CatalogReplicaSchema),
})

export type CatalogHost = v.InferOutput<typeof CatalogHostSchema>
export type CatalogService = v.InferOutput<typeof CatalogServiceSchema>
export type CatalogReplica = v.InferOutput<typeof CatalogReplicaSchema>
export type ReplicaListing = v.InferOutput<typeof ReplicaListingSchema>

/** The key of `addresses` for a service with `network_mode: host`. */
export const HOST_NETWORK = 'host'
