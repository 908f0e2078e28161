import { joinWords } from '../../views/diagnosis/problem.ts'
import type { PathReport, PortResult } from '../../views/schema/host-probe.ts'
import { failed, isFailed, ok, unchecked, type Verdict, warning } from './finding.ts'
import { judgeAddress, judgeEngine, judgeNat } from './judge-host.ts'
import { findOverload, findPath, type Observation, toFix } from './observation.ts'

/** The cluster works without the others, if worse. */
const VITAL: readonly PortResult['use'][] = ['gossip', 'peer-channel']

const PURPOSES: Record<PortResult['use'], string> = {
  gossip: 'gossip',
  'gossip-udp': 'gossip',
  'peer-channel': 'peer channel',
  tunnel: 'tunnel',
  fallback: "tunnel's fallback",
}

export const listClosed = ({ ports }: PathReport): PortResult[] =>
  ports.filter(({ result }) => result !== 'open')

const listNumbers = (ports: readonly PortResult[]): string =>
  ports.map(({ port }) => port).join(', ')

export const judgePorts = (from: Observation, to: Observation): Verdict => {
  if (!from.node.value) return unchecked(from.node.problem)
  const path = findPath(from, to)
  if (!path) return unchecked(`no address of ${to.host.name} is known`)
  const closed = listClosed(path)
  if (closed.length === 0) return ok(`${path.address} answers at ${listNumbers(path.ports)}`)
  const ports =
    closed.length === path.ports.length
      ? 'any port'
      : joinWords(closed.map(({ port, use }) => `${port} (${PURPOSES[use]})`))
  const judge = closed.some(({ use }) => VITAL.includes(use)) ? failed : warning
  return judge(`${path.address} does not answer at ${ports}`, advise(from, to, path))
}

/** Causes that a probe has confirmed come first. What remains is on the way between the hosts. */
const advise = (from: Observation, to: Observation, path: PathReport): string => {
  const [source, target] = [from.host.name, to.host.name]
  const closed = listClosed(path)
  const engines = [judgeNat(from), judgeEngine(to), judgeEngine(from), judgeNat(to)]
  const cause = [...engines, judgeAddress(from)].find(isFailed)
  if (cause?.fix) return cause.fix
  const numbers = listNumbers(closed)
  const isGossipClosed = closed.some(({ use }) => use === 'gossip')
  if (isGossipClosed && from.hostNetwork.value?.reached.includes(to.host.id))
    return `${source} itself gets through, but not its containers: on ${source}, allow ${numbers} to ${path.address} in the chain DOCKER-USER`
  const firewall = `allow ${numbers} from ${source} to ${target} in the provider's firewall, and in the chain DOCKER-USER of both hosts (ufw's input rules do not apply)`
  // A kernel accepts TCP connections under any load, but a UDP probe needs the node to answer.
  const busy = [to, from].find(findOverload)
  if (busy && closed.every(({ port }) => port.endsWith('/udp')))
    return `${busy.host.name} is overloaded, which can cause this: reduce its load; if it stays, ${firewall}`
  const isRunning = to.engine.value !== undefined
  if (!isRunning && closed.some(({ use, result }) => use === 'gossip' && result === 'refused'))
    return `the machine refuses connections: on ${target}, start Docker and then the node: docker start serfnode-host`
  // Its own settings could not be read from here.
  const visit = `run: serfnode -H ssh://USER@${path.address} doctor; if that finds no cause,`
  if (closed.length < path.ports.length)
    return isRunning || !isGossipClosed ? firewall : `${target} is on, so ${visit} ${firewall}`
  const address = toFix(from, {
    text: `if ${path.address} is the wrong address`,
    command: `serfnode host address ${target} ADDRESS`,
  })
  return `${isRunning ? '' : `switch ${target} on, or ${visit} `}${firewall}; ${address}`
}
