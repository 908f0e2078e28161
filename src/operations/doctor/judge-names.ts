import { isLoopback } from '../../lib/net.ts'
import { failed, ok, unchecked, type Verdict, warning } from './finding.ts'
import { judgeNat } from './judge-engine.ts'
import { adviseStatus } from './judge-host.ts'
import { findOverload, type Observation } from './observation.ts'

export const judgeServiceNames = (observation: Observation): Verdict => {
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
export const judgeOutsideNames = (observation: Observation): Verdict => {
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
