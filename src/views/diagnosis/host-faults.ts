import type { NextStep } from '../../lib/steps.ts'
import { ADD_HOST_AGAIN } from '../../scheduler/fencing.ts'
import { isRebootOverdue, listStoppedForReboot } from '../../spec/settings/reboot-labels.ts'
import type { HostView } from '../placement-view.ts'
import { listOverloads } from '../text/machines.ts'
import {
  type ClusterProblem,
  type DiagnosisInput,
  hostFaultId,
  joinWords,
  type LinkedFault,
} from './problem.ts'
import { isHostReporting } from './replica-diagnosis.ts'

export const findHostFaults = ({ placement, members, clock }: DiagnosisInput): LinkedFault[] => {
  const hosts = placement.hosts.filter((host) => !isAwayByPlan(host, clock))
  const isNodeStopped = ({ member }: HostView): boolean =>
    members.some(({ id, status }) => id === member && (status === 'left' || status === 'leaving'))
  const reachable = hosts.filter(isHostReporting)
  const absent = hosts.filter((host) => !isHostReporting(host))
  const lost = absent.filter((host) => !isNodeStopped(host))
  const ownSide = placement.hosts.filter(isHostReporting)
  const minority = lost.length > ownSide.length ? [toMinority(ownSide, lost)] : []
  return [
    ...minority,
    ...lost.map((host) => ({ ...toLoss(host), causes: minority.map(({ id }) => id) })),
    ...absent.filter(isNodeStopped).map(toStoppedNode),
    ...reachable.filter(({ state }) => state === 'degraded').map(toDegraded),
    ...reachable.filter(({ labels }) => isRebootOverdue(labels, clock)).map(toUnfinishedReboot),
    ...findBrokenLinks(reachable),
    ...reachable.filter(({ disk_warnings }) => disk_warnings?.length).map(toLowDisk),
  ]
}

/**
 * For the cause of a problem: a loss that is only a symptom, as of a partition, is no reason to remove
 * a host. Nor is one that has a warning, since its services go on without its node.
 */
export const adviseRemoval = (
  { kind, host: id }: Pick<ClusterProblem, 'kind' | 'host'>,
  hosts: readonly HostView[],
): NextStep | undefined => {
  const host = hosts.find((each) => each.id === id)
  if (!host || host.warnings.length > 0 || (kind !== 'host-lost' && kind !== 'node-stopped'))
    return undefined
  return {
    text: `if ${host.name} is gone for good, and not just rebooting`,
    command: `serfnode host rm ${host.name}`,
    warning: `gives up the data on ${host.name}; shows a plan and asks first`,
  }
}

/** A host is drained so that it can be switched off, or its engine updated. */
const isAwayByPlan = ({ left, drained, labels }: HostView, clock: number): boolean =>
  Boolean(left || (drained && !isRebootOverdue(labels, clock)))

const names = (hosts: readonly HostView[]): string => joinWords(hosts.map(({ name }) => name))

const about = ({ id }: HostView) => ({
  id: hostFaultId(id),
  host: id,
  severity: 'warning' as const,
})

/** A side that has lost most hosts at once is more likely cut off itself. */
const toMinority = (reachable: readonly HostView[], lost: readonly HostView[]): LinkedFault => ({
  id: `partition/${reachable[0]?.id}`,
  kind: 'partition',
  severity: 'warning',
  host: reachable[0]?.id,
  summary: `${names(reachable)} ${reachable.length > 1 ? 'are' : 'is'} cut off from ${names(lost)}`,
  detail: 'the network is partitioned, or those hosts are down',
  steps: [{ text: `check the network of ${names(reachable)}; the other hosts may be working` }],
})

const toLoss = (host: HostView): LinkedFault => ({
  ...about(host),
  kind: 'host-lost',
  summary: `${host.name} is lost`,
  detail: host.warnings[0] ?? 'it is down, or the network is partitioned',
  steps: [
    { text: `check that ${host.name} is on and connected, and that Docker and its node run there` },
  ],
})

const toStoppedNode = (host: HostView): LinkedFault => ({
  ...about(host),
  kind: 'node-stopped',
  summary: `the node of ${host.name} is stopped`,
  steps: [
    { text: `switch ${host.name} on, or run there`, command: 'docker start serfnode-host' },
    ADD_HOST_AGAIN,
  ],
})

const toDegraded = (host: HostView): LinkedFault => ({
  ...about(host),
  kind: 'host-degraded',
  summary: `${host.name} is degraded`,
  detail: host.warnings[0],
})

export const describeUnfinishedReboot = ({ labels }: HostView): string => {
  const stopped = listStoppedForReboot(labels)
  return `it stays drained${stopped.length > 0 ? `, with ${joinWords(stopped)} stopped` : ''}`
}

/** Nothing else would report its services, since they count as stopped by a user. */
const toUnfinishedReboot = (host: HostView): LinkedFault => ({
  ...about(host),
  id: `reboot/${host.id}`,
  kind: 'reboot-unfinished',
  summary: `the reboot of ${host.name} is not finished`,
  detail: describeUnfinishedReboot(host),
  steps: [
    { text: 'repeat the command that began it' },
    { text: 'or put the host back into service', command: 'serfnode host reboot --cancel' },
  ],
})

const toLowDisk = (host: HostView): LinkedFault => ({
  ...about(host),
  id: `disk/${host.id}`,
  kind: 'disk-low',
  summary: `the disk of ${host.name} is nearly full`,
  detail: host.disk_warnings?.join('; '),
})

const adviseOnLink = (ends: readonly HostView[]): string => {
  const overloads = listOverloads(ends)
  return overloads.length > 0
    ? `reduce the load first; ${overloads.join('; ')}`
    : 'check the routes and firewalls between them'
}

/** Both must say so: a host that has just died is unreached too, but reports nothing. */
const findBrokenLinks = (hosts: readonly HostView[]): LinkedFault[] =>
  hosts.flatMap((host, index) =>
    hosts
      .slice(index + 1)
      .filter((other) => host.unreached?.includes(other.id) && other.unreached?.includes(host.id))
      .map((other) => ({
        ...about(host),
        id: `partition/${host.id}/${other.id}`,
        kind: 'partition' as const,
        summary: `${host.name} and ${other.name} cannot reach each other`,
        steps: [{ text: adviseOnLink([host, other]) }],
      })),
  )
