import { getLeaderEpoch } from '../../cluster/catalog/leader.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import { parseNodePorts } from '../../cluster/catalog/service-ports.ts'
import { FOUNDED_TAG } from '../../cluster/catalog/tags.ts'

/** What this node knows about reaching a member, beyond the member's catalog entry. */
export type MemberLocation = {
  /** Its address on a Docker network shared with this node, where no port is remapped. */
  sharedAddress?: string
  /** The port at which its proxy accepts connections from other proxies. */
  proxyPort?: number
  /** Whether programs on this node address it by its node name. */
  isNamed?: boolean
  /** TCP ports that must get no connections, because their child is unhealthy. */
  unhealthyPorts?: ReadonlySet<number>
  /** The epoch of its claim to lead its role. */
  leaderEpoch?: number
  /** The published ports of the node itself (gossip, peer, proxy), as opposed to its service. */
  nodePorts: ReadonlySet<string>
}

/** By member id. */
export type MemberLocations = ReadonlyMap<string, MemberLocation>

type LocatedMember = Pick<Member, 'id' | 'port' | 'tags' | 'refused'>

type LocatorOptions = {
  self?: string
  /** Whether programs on this node address all nodes by name. */
  usesNodeNames?: boolean
  /** Other proxies refuse a node that lacks the cluster's certificate. */
  hasCertificate: boolean
}

type CachedLocation = {
  sharedAddress: string | undefined
  hasCertificate: boolean
  location: MemberLocation
}

/** Derives locations from the members' tags. An unchanged location keeps its identity. */
export const createMemberLocator = () => {
  const cache = new WeakMap<LocatedMember, CachedLocation>()
  return (
    members: readonly LocatedMember[],
    sharedAddresses: ReadonlyMap<string, string>,
    { self, usesNodeNames = false, hasCertificate }: LocatorOptions,
  ): MemberLocations => {
    const locate = (member: LocatedMember): MemberLocation => {
      const sharedAddress = sharedAddresses.get(member.id)
      const cached = cache.get(member)
      if (cached?.sharedAddress === sharedAddress && cached?.hasCertificate === hasCertificate) {
        return cached.location
      }
      const isNamed =
        member.id !== self && (usesNodeNames || member.tags[FOUNDED_TAG] !== undefined)
      const location = {
        ...(sharedAddress !== undefined && { sharedAddress }),
        ...parseLocationTags(member, hasCertificate),
        ...(isNamed && { isNamed }),
      }
      cache.set(member, { sharedAddress, hasCertificate, location })
      return location
    }
    return new Map(members.map((member) => [member.id, locate(member)]))
  }
}

const parseLocationTags = (
  { port, tags, refused }: LocatedMember,
  hasCertificate: boolean,
): MemberLocation => {
  const proxyPort = Number(tags['fwd'])
  const hasProxy = Number.isInteger(proxyPort) && proxyPort > 0 && proxyPort < 65_536
  const unhealthyPorts = (tags['out'] ?? '')
    .split('|')
    .map(Number)
    .filter((number) => number > 0)
  const leaderEpoch = getLeaderEpoch({ tags })
  return {
    ...(hasProxy && refused === undefined && hasCertificate && { proxyPort }),
    ...(leaderEpoch !== undefined && { leaderEpoch }),
    ...(unhealthyPorts.length > 0 && { unhealthyPorts: new Set(unhealthyPorts) }),
    nodePorts: parseNodePorts({ port, tags }),
  }
}
