import { formatStep, listStepLines } from '../../lib/steps.ts'
import { isNewerVersion } from '../../spec/versions/version-floor.ts'
import { withHostState } from '../../views/diagnosis/problem-title.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import { failed, isFailed, ok, unchecked, type Verdict, warning } from './finding.ts'
import { findOverload, type Observation, toFix } from './observation.ts'

const MAX_SKEW_MS = 5_000

export const adviseStatus = ({ host }: Observation): string =>
  formatStep({
    text: `see what its node reports, on ${host.name}`,
    command: 'serfnode status',
    is_local: true,
  })

const adviseOnLoad = ({ host }: Observation): string =>
  `see what is busy on ${host.name} with top and docker stats; limit those services, or add a host`

/** A host is drained so that it can be switched off. */
export const isAwayByPlan = ({ host }: Observation): boolean =>
  host.drained === true && !isHostReporting(host)

export const judgeAddress = (observation: Observation): Verdict => {
  const { host, node, hostNetwork } = observation
  const { bindAddress: address, portsProblem } = node.value ?? {}
  if (portsProblem) return failed(portsProblem.replace(/;.*/, ''), adviseStatus(observation))
  if (!address || !hostNetwork.value) return unchecked('its ports listen at all addresses')
  if (hostNetwork.value.addresses.includes(address)) return ok(`it has ${address}`)
  return failed(
    `no interface has its address ${address}, as while a VPN is down`,
    toFix(observation, {
      text: `on ${host.name}, bring up the interface of ${address}; if it will not come back`,
      command: `serfnode host address ${host.name} ADDRESS`,
    }),
  )
}

/** `portsFix` is that of the ports to this host, which tells more than the diagnosis can. */
export const judgeNode = (observation: Observation, portsFix: string | undefined): Verdict => {
  const { host, diagnosis, excluded, engine, node } = observation
  const status = adviseStatus(observation)
  if (excluded !== undefined) return failed('it is shut out of the cluster', excluded)
  if (isAwayByPlan(observation))
    return warning(
      'it is drained and unreachable',
      toFix(observation, {
        text: 'switch it on; or if it is gone for good, give up its data',
        command: `serfnode host rm ${host.name}`,
      }),
    )
  const loadFix = findOverload(observation) && adviseOnLoad(observation)
  if (host.state === 'degraded') {
    const detail = diagnosis?.detail ?? 'it is degraded'
    return failed(detail, loadFix ?? `on ${host.name}, see: docker info`)
  }
  if (!isHostReporting(host)) {
    const summary = diagnosis ? withHostState(diagnosis.summary) : `${host.name} is unreachable`
    const advice = listStepLines(diagnosis ?? {}, observation.commandPrefix).join('; ')
    return failed(summary, portsFix ?? (advice || status))
  }
  if (!engine.value)
    return failed(
      engine.problem,
      portsFix ??
        formatStep({ text: `on ${host.name}, run`, command: 'serfnode doctor', is_local: true }),
    )
  const address = judgeAddress(observation)
  if (isFailed(address)) return address
  if (!engine.value.isRouterRunning) return failed('its router does not run', status)
  if (!node.value)
    return failed(`its node could not run the checks: ${node.problem}`, loadFix ?? status)
  return ok('its node and its router run')
}

export const judgeVersion = (observation: Observation, all: readonly Observation[]): Verdict => {
  const { host, engine } = observation
  if (!engine.value) return unchecked(engine.problem)
  const { version } = engine.value
  const newest = all.reduce((best, other) => {
    const candidate = other.engine.value?.version ?? best
    return isNewerVersion(candidate, best) ? candidate : best
  }, version)
  if (newest === version) return ok(version)
  return warning(
    `it runs Serfnode ${version}, and another host ${newest}`,
    toFix(observation, {
      text: `with the command of ${newest}, run`,
      command: `serfnode upgrade ${host.name}`,
    }),
  )
}

export const judgeDisk = ({ host, node }: Observation): Verdict => {
  const fix = `make room on ${host.name}; see what uses it with: docker system df`
  // A full disk can keep the probe from starting.
  const warnings = node.value?.disk.warnings ?? host.disk_warnings ?? []
  const problems = warnings.map((text) => text.replace(/;.*/, ''))
  if (!node.value)
    return problems.length > 0 ? warning(problems.join('; '), fix) : unchecked(node.problem)
  const { freeBytes, isFull } = node.value.disk
  const free = `${(freeBytes / 1e9).toFixed(1)} GB are free`
  if (!isFull && problems.length === 0) return ok(free)
  return (isFull ? failed : warning)([...problems, free].join('; '), fix)
}

export const judgeLoad = (observation: Observation): Verdict => {
  const { problem } = observation.node
  const overload = findOverload(observation)
  if (overload) return warning(`it is overloaded: ${overload}`, adviseOnLoad(observation))
  return problem === undefined ? ok('it is not overloaded') : unchecked(problem)
}

/**
 * As in the nodes, the cluster's clock is the median. Between two halves, the one that is closer to
 * the command's clock is right. Only a difference that the request's duration cannot explain counts.
 */
export const judgeClock = ({ host, engine }: Observation, all: readonly Observation[]): Verdict => {
  if (!engine.value) return unchecked(engine.problem)
  const own = engine.value.clockAheadMs
  if (!own) return unchecked('its engine does not tell the time')
  const clocks = all.flatMap((each) => each.engine.value?.clockAheadMs ?? [])
  if (clocks.length < 2) return unchecked('no other host tells its time')
  const sorted = clocks.toSorted((a, b) => a.min + a.max - (b.min + b.max))
  const [reference = own] = sorted
    .slice(Math.ceil(sorted.length / 2) - 1, Math.floor(sorted.length / 2) + 1)
    .sort((a, b) => Math.abs(a.min + a.max) - Math.abs(b.min + b.max))
  const aheadMs = own.min - reference.max
  const behindMs = reference.min - own.max
  if (Math.max(aheadMs, behindMs) <= MAX_SKEW_MS) return ok('it agrees with the other hosts')
  const seconds = Math.round(Math.max(aheadMs, behindMs) / 1000)
  return warning(
    `it is ${seconds} s ${aheadMs > 0 ? 'ahead of' : 'behind'} the other hosts`,
    `on ${host.name}, and on any other host without NTP, run: timedatectl set-ntp true`,
  )
}

// The settings of a host's engine, and the rules that it keeps in the host's firewall.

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
