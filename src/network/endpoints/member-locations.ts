import { getLeaderEpoch } from '../../cluster/catalog/leader.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { FOUNDED_TAG, PEER_PORT } from '../../cluster/catalog/tags.ts'
import type { MemberLocation } from './endpoint.ts'

type Told = Pick<Member, 'id' | 'port' | 'tags' | 'refused'>

type PlacesOptions = {
  self?: string
  /** Programs here call all nodes by their names. */
  usesNodeNames?: boolean
  hasCertificate: boolean
}

/**
 * Reads what the tags of each member say of its node. `near` has addresses by member name; without a
 * certificate of the cluster no other forwarder answers. A place that has not changed is the same object.
 */
export const createMemberLocator = () => {
  const kept = new WeakMap<
    Told,
    { near: string | undefined; isKnown: boolean; place: MemberLocation }
  >()
  return (
    members: readonly Told[],
    near: ReadonlyMap<string, string>,
    { self, usesNodeNames = false, hasCertificate }: PlacesOptions,
  ): ReadonlyMap<string, MemberLocation> =>
    new Map(
      members.map((member) => {
        const ip = near.get(member.id)
        const before = kept.get(member)
        if (before?.near === ip && before?.isKnown === hasCertificate)
          return [member.id, before.place]
        const isNamed =
          member.id !== self && (usesNodeNames || member.tags[FOUNDED_TAG] !== undefined)
        const place = { ...placeOf(member, ip, hasCertificate), ...(isNamed && { isNamed }) }
        kept.set(member, { near: ip, isKnown: hasCertificate, place })
        return [member.id, place]
      }),
    )
}

const placeOf = (
  { port, tags, refused }: Told,
  near: string | undefined,
  hasCertificate: boolean,
): MemberLocation => {
  const forwarder = Number(tags['fwd'])
  const isPort = Number.isInteger(forwarder) && forwarder > 0 && forwarder < 65_536
  const out = (tags['out'] ?? '')
    .split('|')
    .map(Number)
    .filter((one) => one > 0)
  const lead = getLeaderEpoch({ tags })
  const nodePorts = [port, tags['peer_port'] ?? PEER_PORT, tags['fwd'] ?? ''].map(String)
  return {
    ...(near !== undefined && { near }),
    ...(isPort && refused === undefined && hasCertificate && { forwarder }),
    ...(lead !== undefined && { lead }),
    ...(out.length > 0 && { out: new Set(out) }),
    nodePorts: new Set(nodePorts),
  }
}

/** A port on which a service listens, and the numbers that its address has for it. */
export type ServicePort = { inside: number; protocol: string; outside: readonly number[] }

/** The ports of a service, without those of its node. */
export const servicePorts = ({ ports }: NodeInfo, { nodePorts }: MemberLocation): ServicePort[] =>
  Object.entries(ports).flatMap(([key, numbers]) => {
    const [inside = '', protocol = ''] = key.split('/')
    const outside = numbers.filter((one) => !nodePorts.has(one))
    if (outside.length === 0) return []
    return [{ inside: Number(inside), protocol, outside: outside.map(Number) }]
  })
