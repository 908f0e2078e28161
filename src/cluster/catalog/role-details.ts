// What Consul's API says about a role, but does not fit into a member's tags. A tag has the digest,
// and the nodes that serve that API fetch the rest over the peer channel.
import * as v from 'valibot'
import { stableHash } from '../../lib/hash.ts'
import { dictionary, readonlyArray } from '../../lib/json-schemas.ts'

export const DETAILS_TAG = 'details'

export const RoleDetailsSchema = v.object({
  /** Those of all children. Of two with the same key, the later child's. */
  labels: dictionary(v.string()),
  /** The TCP ports that other nodes reach through this node's proxy. */
  ports: readonlyArray(v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535))),
})

export type RoleDetails = v.InferOutput<typeof RoleDetailsSchema>

export type RoleDetailsSource = {
  /** By member name. Returns the same object until something changes. */
  snapshot(): ReadonlyMap<string, RoleDetails>
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

/** Each port becomes a service. */
const MAX_PORTS = 64

export const toRoleDetails = (
  children: readonly Pick<RoleDetails, 'labels'>[],
  proxiedPorts: readonly number[],
): RoleDetails => ({
  labels: Object.fromEntries(children.flatMap(({ labels }) => Object.entries(labels))),
  ports: proxiedPorts.slice(0, MAX_PORTS),
})

/** Undefined if there is nothing to fetch. */
export const detailsDigest = (details: RoleDetails): string | undefined =>
  Object.keys(details.labels).length + details.ports.length > 0
    ? stableHash(details).slice(0, 8)
    : undefined
