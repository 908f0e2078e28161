// The rules that choose a backend for a new connection, and another one if that fails.
//
// The kernel cannot send a SYN again, but the client does after a second. So a refusal is hidden
// from the client while there is another backend to try, and conntrack forgets an unanswered SYN
// within that second. The repeated SYN is recognized by its port and sequence number.
import { chain, ip, ruleForEachFamily } from './nft-syntax.ts'
import { renderHairpins } from './render-hairpins.ts'
import type { RouterLayout } from './router-layout.ts'

/** A connection's mark is the index of its first backend, plus one of these for the attempts left. */
const NONE_LEFT = 0
const ONE_LEFT = 0x1_0000
const TWO_LEFT = 0x3_0000
const INDEX_MASK = 0xffff

const SYN = 'tcp sport . tcp sequence'
const IS_SYN = 'tcp flags & (syn | ack) == syn'
/** Linux repeats a SYN after 1 s, and again after at most 3 s. */
const REMEMBERED = 'flags dynamic, timeout; timeout 5s; size 131072;'

const hex = (mark: number): string => `0x${mark.toString(16)}`

const firstMark = (backendCount: number): number =>
  [NONE_LEFT, NONE_LEFT, ONE_LEFT][backendCount] ?? TWO_LEFT

export const renderBalancing = (layout: RouterLayout): string[] => [
  `map first_attempts { typeof ${SYN} : ct mark; ${REMEMBERED} }`,
  `set second_attempts { typeof ${SYN}; ${REMEMBERED} }`,
  ...chain(
    'translate',
    ruleForEachFamily(
      renderChoices(layout),
      (header, map) => `dnat ${header} to ${header} daddr . ct mark map ${map}`,
    ),
  ),
  // Backends may have been removed since the first SYN, and with them its mark. Mark 0 remains.
  ...chain('translate_again', ['jump translate', 'ct mark set 0 goto translate']),
  ...chain('retry', [
    `ct mark & ${hex(TWO_LEFT)} == ${hex(TWO_LEFT)} ${SYN} != @second_attempts add @second_attempts { ${SYN} } ct mark set ct mark & ${hex(ONE_LEFT | INDEX_MASK)} goto translate_again`,
    `ct mark set ct mark & ${hex(INDEX_MASK)} goto translate_again`,
  ]),
  ...chain('balance', [
    'type nat hook prerouting priority dstnat',
    ...renderTransitEcho(layout),
    ...renderHairpins(layout).dnat,
    'icmp type echo-request accept',
    'icmpv6 type echo-request accept',
    `${IS_SYN} ct mark set ${SYN} map @first_attempts goto retry`,
    ...layout.virtual.flatMap(({ address, backends: { length } }) =>
      length < 2
        ? []
        : `${ip(address)} daddr ${address} ct mark set numgen inc mod ${length} offset ${firstMark(length)}`,
    ),
    `${IS_SYN} ct mark != 0 add @first_attempts { ${SYN} : ct mark }`,
    // What is not a SYN will not be repeated as one.
    `tcp flags & syn == 0 ct mark set ct mark & ${hex(INDEX_MASK)}`,
    'goto translate',
  ]),
  ...chain('drop_refusals', [
    'tcp flags & rst == rst drop',
    'icmp type destination-unreachable icmp code != frag-needed drop',
    'icmpv6 type destination-unreachable drop',
  ]),
  ...chain('await_retry', [
    'type filter hook postrouting priority filter',
    `ct status & assured == 0 ct mark & ${hex(ONE_LEFT)} != 0 ct protocol tcp ct direction reply goto drop_refusals`,
  ]),
]

/** Other hosts ping a transit address to learn whether this router runs. */
const renderTransitEcho = ({ uplink, subnets }: RouterLayout): string[] => {
  const addresses = subnets.flatMap(({ transit }) =>
    transit && ip(transit) === 'ip' ? transit : [],
  )
  return ruleForEachFamily(
    addresses,
    (_, set) => `iifname "wg0" ip daddr ${set} icmp type echo-request dnat ip to ${uplink.router}`,
  )
}

/** The backend for each virtual address and mark. */
const renderChoices = ({ virtual, remote }: RouterLayout): string[] => {
  const hosts = new Map(remote.map(({ address, peer }) => [address, peer]))
  return virtual.flatMap(({ address, backends }) => {
    const marks = [TWO_LEFT, ONE_LEFT, NONE_LEFT].filter(
      (mark) => mark <= firstMark(backends.length),
    )
    return backends.flatMap((_, index) =>
      orderAttempts(backends, index, hosts).map(
        (backend, attempt) => `${address} . ${hex((marks[attempt] ?? 0) | index)} : ${backend}`,
      ),
    )
  })
}

/**
 * The backends that a connection tries, at most three. Each is on a host that it has not tried yet if
 * there is one, because the whole host may be dead. `hosts` lacks the local backends.
 */
export const orderAttempts = (
  backends: readonly string[],
  first: number,
  hosts: ReadonlyMap<string, string>,
): string[] => {
  const untried = [...backends.slice(first), ...backends.slice(0, first)]
  const attempts: string[] = []
  while (attempts.length < 3 && untried.length > 0) {
    const onOtherHost = untried.findIndex((backend) =>
      attempts.every((tried) => hosts.get(tried) !== hosts.get(backend)),
    )
    attempts.push(...untried.splice(Math.max(onOtherHost, 0), 1))
  }
  return attempts
}
