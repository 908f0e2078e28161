import * as v from 'valibot'
import { isAddress } from '../../lib/ip.ts'
import { readStateFile, salvageEntries } from '../../lib/state-file.ts'
import type { TopologyPeer } from '../topology/topology.ts'
import { isPort, isPublicKey } from './wireguard-config.ts'

const IdentitySchema = v.object({
  publicKey: v.pipe(v.string(), v.check(isPublicKey)),
  port: v.pipe(v.number(), v.check(isPort)),
})

const KnownPeerSchema = v.object({
  address: v.optional(
    v.pipe(
      v.string(),
      v.check((text) => isAddress(text)),
    ),
  ),
  identity: v.optional(IdentitySchema),
  pathMtu: v.optional(v.pipe(v.number(), v.integer(), v.minValue(576), v.maxValue(1500))),
})

/** By host id: what was last known of each other host. It is saved, so the field names are fixed. */
export type KnownPeers = Readonly<Record<string, v.InferOutput<typeof KnownPeerSchema>>>

type Observations = {
  /** By member name. */
  memberAddresses: ReadonlyMap<string, string>
  pathMtuOf(hostId: string): number | undefined
}

/**
 * Adds what is known now. A host whose node is away or starting has no member or reports no key, but
 * its router still works, so it keeps what it had. A host without a record is forgotten.
 */
export const rememberPeers = (
  known: KnownPeers,
  peers: readonly TopologyPeer[],
  { memberAddresses, pathMtuOf }: Observations,
): KnownPeers =>
  Object.fromEntries(
    peers.map(({ id, member, tunnel }) => {
      const address = memberAddresses.get(member)
      const identity = v.safeParse(IdentitySchema, tunnel)
      const pathMtu = pathMtuOf(id)
      const observed = {
        ...(address !== undefined && isAddress(address) && { address }),
        ...(identity.success && { identity: identity.output }),
        ...(pathMtu !== undefined && { pathMtu }),
      }
      return [id, { ...known[id], ...observed }]
    }),
  )

/** The records and the members fill in what is missing. */
export const loadKnownPeers = async (path: string): Promise<KnownPeers> =>
  (await readStateFile(path, salvageEntries(KnownPeerSchema))).content ?? {}
