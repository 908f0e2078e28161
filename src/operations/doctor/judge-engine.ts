// The settings of a host's engine, and the rules that it keeps in the host's firewall.
import { failed, ok, unchecked, type Verdict, warning } from './finding.ts'
import type { Observation } from './observation.ts'

const RESTART = 'systemctl restart docker; that stops its containers'

export const judgeEngine = ({ host, engine, node }: Observation): Verdict => {
  if (!engine.value) return unchecked(engine.problem)
  const { engineVersion, forwardsIpv4, isolatesContainers, needsRelay } = engine.value
  if (!forwardsIpv4) {
    return failed(
      'IP forwarding is off, so containers reach nothing outside the host',
      `on ${host.name}, run: sysctl -w net.ipv4.ip_forward=1; and remove what turns it off from /etc/sysctl.conf and /etc/sysctl.d`,
    )
  }
  const isRelayOpen = node.value?.isRelayOpen
  if (!isolatesContainers || !needsRelay || isRelayOpen) return ok(`version ${engineVersion}`)
  const fix = `on ${host.name}, remove "icc": false from /etc/docker/daemon.json, and run: ${RESTART}`
  return isRelayOpen === false
    ? failed("icc is off, so the relay cannot pass the cluster's ports on to the node", fix)
    : warning("icc is off, so a relay could not open the cluster's ports to other hosts", fix)
}

/** Containers that reach another host without NAT are routed, as their owner has intended. */
export const judgeNat = ({ host, hostNetwork, node }: Observation): Verdict => {
  if (!hostNetwork.value) return unchecked(hostNetwork.problem)
  const { nat } = hostNetwork.value
  if (nat === 'engine') return ok("the firewall has Docker's NAT rules")
  const ports = node.value?.paths.flatMap((path) => path.ports) ?? []
  if (ports.some(({ result }) => result === 'open')) return ok('containers reach other hosts')
  if (nat === undefined) return unchecked("the rules of the host's firewall cannot be read")
  if (nat === 'other') {
    const fix = `if containers reach nothing outside the host, on ${host.name}, run: ${RESTART}`
    return warning("the firewall has NAT rules, but none of Docker's", fix)
  }
  return failed(
    "Docker's NAT rules are missing, as after `nft flush ruleset`, so containers reach nothing outside the host",
    `on ${host.name}, run: ${RESTART}, and brings the rules back unless daemon.json turns "iptables" or "ip-masq" off`,
  )
}
