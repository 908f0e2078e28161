import type { Finding, HostName } from './finding.ts'
import { judgeEngine, judgeNat } from './judge-engine.ts'
import {
  isAwayByPlan,
  judgeClock,
  judgeDisk,
  judgeLoad,
  judgeNode,
  judgeVersion,
} from './judge-host.ts'
import { judgeOutsideNames, judgeServiceNames } from './judge-names.ts'
import { judgePorts } from './judge-ports.ts'
import { judgePacketSize, judgeTunnel } from './judge-tunnel.ts'
import { judgePackages, judgeReboot } from './judge-updates.ts'
import type { Observation } from './observation.ts'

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
