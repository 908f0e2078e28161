import { isLoopback } from '../../lib/net.ts'
import { DAY_MS } from '../../lib/time.ts'
import { MAX_PACKAGE_AGE_MS } from '../base-image/package-date.ts'
import {
  type Finding,
  failed,
  type HostName,
  ok,
  unchecked,
  type Verdict,
  warning,
} from './finding.ts'
import {
  adviseStatus,
  isAwayByPlan,
  judgeClock,
  judgeDisk,
  judgeEngine,
  judgeLoad,
  judgeNat,
  judgeNode,
  judgeVersion,
} from './judge-host.ts'
import { judgePorts } from './judge-ports.ts'
import { judgePacketSize, judgeTunnel } from './judge-tunnel.ts'
import { findOverload, type Observation, toFix } from './observation.ts'

/** One finding for each check of each host, and of each way from one host to another. */
export const judgeCluster = (all: readonly Observation[]): Finding[] => {
  const present = all.filter((each) => !isAwayByPlan(each))
  return [
    ...all.flatMap((each) => judgeHost(each, all)),
    ...present.flatMap((from) => present.flatMap((to) => (from === to ? [] : judgePair(from, to)))),
  ]
}

const nameOf = ({ host: { id, name } }: Observation): HostName => ({ id, name })

const judgeHost = (own: Observation, all: readonly Observation[]): Finding[] => {
  const host = nameOf(own)
  const ports = all.flatMap((other) => (other === own ? [] : judgePorts(other, own)))
  const portsFix = ports.find(({ status }) => status === 'failed')?.fix
  return [
    { check: 'node', host, ...judgeNode(own, portsFix) },
    { check: 'version', host, ...judgeVersion(own, all) },
    { check: 'packages', host, ...judgePackages(own) },
    { check: 'reboot', host, ...judgeReboot(own) },
    { check: 'engine', host, ...judgeEngine(own) },
    { check: 'nat', host, ...judgeNat(own) },
    { check: 'disk', host, ...judgeDisk(own) },
    { check: 'load', host, ...judgeLoad(own) },
    { check: 'clock', host, ...judgeClock(own, all) },
    { check: 'service-names', host, ...judgeServiceNames(own) },
    { check: 'outside-names', host, ...judgeOutsideNames(own) },
  ]
}

const judgePair = (from: Observation, to: Observation): Finding[] => {
  const way = { host: nameOf(from), peer: nameOf(to) }
  return [
    { check: 'ports', ...way, ...judgePorts(from, to) },
    { check: 'tunnel', ...way, ...judgeTunnel(from, to) },
    { check: 'packet-size', ...way, ...judgePacketSize(from, to) },
  ]
}

const judgeServiceNames = (observation: Observation): Verdict => {
  const { host, serviceLookup } = observation
  if (!serviceLookup.value) return unchecked(serviceLookup.problem)
  const { service, reply } = serviceLookup.value
  if (reply === 'address') return ok(`a replica resolves ${service}`)
  if (reply !== 'silent')
    return failed(`the router gives a replica no address for ${service}`, adviseStatus(observation))
  const restart = `on ${host.name}, run: docker restart serfnode-router; that ends the connections through it`
  return failed(
    `the router does not answer a replica that asks for ${service}`,
    findOverload(observation)
      ? `${host.name} is overloaded, which can cause this: reduce its load; if it stays, ${restart}`
      : restart,
  )
}

/** Services may need no outside names, so nothing here is a failure. Any reply is an answer. */
const judgeOutsideNames = (observation: Observation): Verdict => {
  const { host, hostNetwork, outsideLookup } = observation
  if (!hostNetwork.value) return unchecked(hostNetwork.problem)
  const { resolvers } = hostNetwork.value
  const [first] = resolvers
  const silent = resolvers.filter(({ reply }) => reply === 'silent').map(({ address }) => address)
  const fix = `on ${host.name}, put name servers that answer into /etc/resolv.conf`
  if (!first) return warning('the host has no name server', fix)
  if (silent.length === resolvers.length)
    return warning(`no name server of the host answers: ${silent.join(', ')}`, fix)
  if (first.reply === 'silent')
    return warning(`its first name server, ${first.address}, is silent, which delays lookups`, fix)
  if (!outsideLookup.value) return unchecked(outsideLookup.problem)
  // Docker's resolver reports the silence of the host's as an error of its own.
  const isLost =
    outsideLookup.value === 'silent' || (outsideLookup.value === 'error' && first.reply !== 'error')
  if (!isLost) return ok(`${first.address} answers containers`)
  const advice = isLoopback(first.address)
    ? `on ${host.name}, check the name servers to which ${first.address} forwards`
    : `on ${host.name}, let containers reach port 53 of ${first.address}, in the chain DOCKER-USER, or in INPUT if that is the host itself`
  return warning(
    `${first.address} answers the host, but containers get no answer`,
    judgeNat(observation).fix ??
      `${advice}; if you have just changed the name servers, restart a replica there first`,
  )
}

/** The HTTPS proxy runs the image of its node. The router may have an older one. */
const judgePackages = (observation: Observation): Verdict => {
  const { host, engine } = observation
  if (!engine.value) return unchecked(engine.problem)
  const { node, router = 0 } = engine.value.packageAgeMs
  const ages = [
    ['its node and HTTPS proxy', node],
    ['its router', router],
  ] as const
  const old = ages.filter(([, ageMs]) => ageMs > MAX_PACKAGE_AGE_MS)
  if (old.length === 0) return ok("Debian's packages are at most 30 days old")
  const parts = old.map(([name, ageMs]) => `${Math.floor(ageMs / DAY_MS)} days old in ${name}`)
  const step =
    router > MAX_PACKAGE_AGE_MS
      ? {
          text: "get their security fixes, which ends the router's connections once",
          command: `serfnode upgrade --routers ${host.name}`,
        }
      : { text: 'get their security fixes', command: `serfnode upgrade ${host.name}` }
  return warning(`Debian's packages are ${parts.join(', and ')}`, toFix(observation, step))
}

const judgeReboot = (observation: Observation): Verdict => {
  const { host, hostNetwork } = observation
  if (!hostNetwork.value) return unchecked(hostNetwork.problem)
  const { wantsReboot } = hostNetwork.value
  if (wantsReboot === undefined) return unchecked('a container cannot read its /run')
  if (!wantsReboot) return ok('it has no /run/reboot-required')
  return warning(
    'an update of its system needs a reboot (/run/reboot-required)',
    toFix(observation, { text: 'reboot it', command: `serfnode host reboot ${host.name}` }),
  )
}
