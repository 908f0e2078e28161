// A visitor whose address gets lost on the way to a replica must not look private, since apps trust private
// ranges. So the host that the visitor calls tags the first packet, and the replica sees a stand-in.
//
//   visitor ─> table: tag ─> forwarder ─> router ══ router: stand-in ─> replica ─> table: back to the router
//   IPv6 visitor ─> Docker's proxy ─> table: tag, stand-in ─> forwarder or replica

/** RFC 7526 has retired this range. It belongs to nobody, and unlike those for examples it is on no list of private ones. */
export const STAND_IN_RANGE = '192.88.99.0/24'
export const ROUTER_STAND_IN = '192.88.99.4'
export const IPV6_STAND_IN = '192.88.99.6'

/** A DSCP of the pool for local use. It outlasts NAT and the tunnel. */
export const OUTSIDER_TAG = '0x27'

/** A carrier's NAT is not among them. */
export const INSIDE_RANGES = {
  4: ['10.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '172.16.0.0/12', '192.168.0.0/16'],
  6: ['::1/128', 'fc00::/7', 'fe80::/10'],
}
