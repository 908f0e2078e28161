import { splitHostPort } from '../../lib/net.ts'
import { failed, ok, unchecked, type Verdict, warning } from './finding.ts'
import { adviseStatus } from './judge-host.ts'
import { judgePorts, listClosed } from './judge-ports.ts'
import { findPath, type Observation } from './observation.ts'
import { MAX_PACKET_BYTES } from './probe-tunnels.ts'

const findPeer = (from: Observation, to: Observation) =>
  from.tunnels.value?.peers.find(({ publicKey }) => publicKey === findPath(from, to)?.publicKey)

/** Whether the router of `from` got an answer through the tunnel. */
export const hasRoundTrip = (from: Observation, to: Observation): boolean =>
  findPeer(from, to)?.isAnswering === true

export const judgeTunnel = (from: Observation, to: Observation): Verdict => {
  const problem = from.tunnels.problem ?? from.node.problem
  if (problem !== undefined) return unchecked(problem)
  const peer = findPeer(from, to)
  if (!peer) {
    const fix = judgePorts(from, to).fix ?? judgePorts(to, from).fix ?? adviseStatus(from)
    return failed(`${from.host.name} has no tunnel to ${to.host.name}`, fix)
  }
  if (!peer.isAnswering) return failed('nothing comes back through it', advise(from, to))
  if (from.engine.value?.nodeAddresses.includes(splitHostPort(peer.endpoint).host)) {
    const detail = 'it uses the TCP fallback, which is slower, and stops with either node'
    return warning(detail, advise(from, to))
  }
  return ok(peer.largestPing ? 'a ping is answered' : 'the routers complete a handshake')
}

const advise = (from: Observation, to: Observation): string => {
  const findFix = (source: Observation, target: Observation) => {
    const path = findPath(source, target)
    const isClosed = path && listClosed(path).some(({ use }) => use === 'tunnel')
    return isClosed ? judgePorts(source, target).fix : undefined
  }
  const fix = findFix(from, to) ?? findFix(to, from)
  return fix ?? `its UDP port answers, so ${adviseStatus(from)}; and the same on ${to.host.name}`
}

/** TCP never exceeds the tunnel's MTU. A larger datagram with "don't fragment" needs outer fragments. */
export const judgePacketSize = (from: Observation, to: Observation): Verdict => {
  const { value: tunnels, problem } = from.tunnels
  if (!tunnels) return unchecked(problem)
  const { isAnswering, largestPing } = findPeer(from, to) ?? {}
  if (!isAnswering) return unchecked('the tunnel does not answer')
  if (!largestPing) return unchecked('no Compose network spans these hosts')
  if (largestPing >= MAX_PACKET_BYTES) return ok(`packets of ${MAX_PACKET_BYTES} bytes arrive`)
  const measured = [findPath(from, to), findPath(to, from)].flatMap((path) => path?.pathMtu ?? [])
  const pathMtu = Math.min(MAX_PACKET_BYTES, ...measured)
  const hosts = [from.host.name, to.host.name].sort().join(' and ')
  const fix =
    pathMtu < MAX_PACKET_BYTES
      ? `the path carries only ${pathMtu} bytes: on ${hosts}, run: ip link set INTERFACE mtu ${pathMtu}; and let IP fragments through`
      : `let IP fragments of UDP through the firewalls between ${hosts}`
  return largestPing < tunnels.mtu
    ? failed(`small packets arrive, but not those of ${tunnels.mtu} bytes, so TCP hangs`, fix)
    : warning(`TCP works, but UDP packets above ${tunnels.mtu} bytes may be lost`, fix)
}
