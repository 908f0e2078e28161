// Counts the TCP connections that each container of this host has accepted through the router.

import { embedScript } from '../../lib/embed-script.ts'

const SETS = [
  { name: 'accepted4', header: 'ip', type: 'ipv4_addr' },
  { name: 'accepted6', header: 'ip6', type: 'ipv6_addr' },
]

/** An address is forgotten when it has had no connection for this long. */
const IDLE_TIMEOUT = '90m'

export const COUNTER_SETS = SETS.map(
  ({ name, type }) =>
    `set ${name} { type ${type}; flags dynamic, timeout; timeout ${IDLE_TIMEOUT}; size 65535; }`,
)

/** For forwarded packets. Only a SYN-ACK counts, so a failed attempt does not. */
export const COUNTER_RULES = SETS.map(
  ({ name, header }) =>
    `tcp flags & (syn | ack) == syn | ack update @${name} { ${header} saddr counter }`,
)

const LIST_SETS = embedScript('./list-sets.sh', import.meta.url)
const LIST_COUNTERS = ['sh', '-ec', LIST_SETS, 'sh', ...SETS.map(({ name }) => name)]

type CountsByAddress = ReadonlyMap<string, number>

/** Now and then the router is asked anyway, to notice that it has forgotten an address or has restarted. */
const MAX_SKIPPED_READS = 4

/**
 * Returns a function that reads the connections since its last successful call; the first one has
 * none. A total would not do, because an address passes from one container to the next.
 *
 * Its argument changes with each packet that a container sends, and is undefined if that is unknown.
 * Without a packet no connection was accepted, which saves an exec.
 */
export const createConnectionCounter = (
  runInRouter: (command: readonly string[]) => Promise<string>,
): ((traffic?: string) => Promise<CountsByAddress>) => {
  let previous: CountsByAddress | undefined
  let previousTraffic: string | undefined
  let skipped = 0
  return async (traffic) => {
    const isSilent = traffic !== undefined && traffic === previousTraffic
    if (isSilent && skipped++ < MAX_SKIPPED_READS) return new Map()
    const totals = parseTotals(await runInRouter(LIST_COUNTERS))
    ;[previousTraffic, skipped] = [traffic, 0]
    const baseline = previous ?? totals
    previous = totals
    return new Map(
      [...totals].map(([address, total]) => {
        const before = baseline.get(address) ?? 0
        // A router that has restarted counts from zero.
        return [address, total < before ? total : total - before]
      }),
    )
  }
}

const parseTotals = (listing: string): CountsByAddress =>
  new Map(
    [...listing.matchAll(/\s([\da-f]*[.:][\da-f.:]+) [^,}]*?counter packets (\d+)/g)].map(
      ([, address = '', packets]) => [address, Number(packets)],
    ),
  )
