// The requests and reports of the program `host-probe`, which `serfnode doctor` runs on each host.
// The command sends the program with each request, so these formats need not stay the same.
import * as v from 'valibot'

/** `address` is absent for a host whose node is no member. It is then tried where it was last seen. */
export type ProbeTarget = {
  id: string
  address?: string | undefined
  gossipPort: number
  peerPort: number
}

export type ProbeRequest =
  | { type: 'node'; targets: ProbeTarget[]; relay?: { address: string; port: number } | undefined }
  /** The host's `/run` is mounted at `runDir`. */
  | { type: 'hostNetwork'; targets: ProbeTarget[]; runDir: string }
  /** Without `server`, the container's own resolver is asked. */
  | { type: 'lookup'; name?: string; server?: string; port?: number }

const PortResultSchema = v.object({
  use: v.picklist(['gossip', 'gossip-udp', 'peer-channel', 'tunnel', 'fallback']),
  /** Such as `7946/tcp`. */
  port: v.string(),
  result: v.picklist(['open', 'refused', 'silent']),
})

const PathReportSchema = v.object({
  id: v.string(),
  address: v.string(),
  /** Until this host knows the other's WireGuard key, the tunnel's ports are not open or tried. */
  publicKey: v.optional(v.string()),
  ports: v.array(PortResultSchema),
  /** The largest UDP packet that arrives in one piece. */
  pathMtu: v.optional(v.number()),
})

/** `error`: a reply such as SERVFAIL or REFUSED. */
const DnsReplySchema = v.picklist(['address', 'no-address', 'error', 'silent'])

export const PROBE_REPORT_SCHEMAS = {
  node: v.object({
    paths: v.array(PathReportSchema),
    isRelayOpen: v.optional(v.boolean()),
    /** The only address of the host at which the cluster's ports listen. */
    bindAddress: v.optional(v.string()),
    /** Why the node could not open its ports when it started. */
    portsProblem: v.optional(v.string()),
    disk: v.object({ freeBytes: v.number(), isFull: v.boolean(), warnings: v.array(v.string()) }),
    overload: v.optional(v.string()),
  }),
  hostNetwork: v.object({
    /** The ids of the targets whose gossip port the host itself reaches. */
    reached: v.array(v.string()),
    /** The IPv4 addresses of the interfaces that are up, without Docker's bridges. */
    addresses: v.array(v.string()),
    resolvers: v.array(v.object({ address: v.string(), reply: DnsReplySchema })),
    /** Whose NAT rules the firewall has. Absent if its rules cannot be read. */
    nat: v.optional(v.picklist(['engine', 'other', 'none'])),
    /** Absent if the host's `/run` cannot be read. */
    wantsReboot: v.optional(v.boolean()),
  }),
  lookup: v.object({ reply: DnsReplySchema }),
}

export type ProbeReport<Type extends ProbeRequest['type']> = v.InferOutput<
  (typeof PROBE_REPORT_SCHEMAS)[Type]
>
export type PortResult = v.InferOutput<typeof PortResultSchema>
export type PathReport = v.InferOutput<typeof PathReportSchema>
export type DnsReply = v.InferOutput<typeof DnsReplySchema>
