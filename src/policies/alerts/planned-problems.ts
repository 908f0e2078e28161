// Which problems an upgrade or a reboot causes for the moment. Their alerts wait. Pure.
import { projectOfKey } from '../../lib/replica-key.ts'
import { listUsers } from '../../scheduler/custody/data-unit.ts'
import { listCurrentSeries } from '../../scheduler/custody/standby-series.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { remainingRebootMs } from '../../spec/settings/reboot-labels.ts'
import { remainingUpgradeMs } from '../../spec/versions/upgrade-grace.ts'
import type { ClusterProblem, ProblemKind } from '../../views/diagnosis/problem.ts'

const ABSENCES: readonly ProblemKind[] = ['host-lost', 'node-stopped']
const EFFECTS_ON_HOST: readonly ProblemKind[] = [...ABSENCES, 'host-degraded', 'proxy-failed']
const EFFECTS_ON_PROJECT: readonly ProblemKind[] = [
  'service-down',
  'service-degraded',
  'crash-loop',
  'copy-stale',
  'takeover-blocked',
  'certificate-failed',
]

export const isPlanned = (problem: ClusterProblem, view: ClusterView, unixMs: number): boolean =>
  isCausedByUpgrade(problem, view, unixMs) ||
  listReboots(view, unixMs).some(({ hostId }) => isCausedByReboot(problem, hostId, view))

/** The hosts whose reboot holds back alerts, and for how long. */
export const listReboots = ({ state }: ClusterView, unixMs: number) =>
  [...state.hostSpecs]
    .map(([hostId, { labels }]) => ({ hostId, remainingMs: remainingRebootMs(labels, unixMs) }))
    .filter(({ remainingMs }) => remainingMs > 0)

const isCausedByUpgrade = (
  { kind, host = '' }: ClusterProblem,
  { state }: ClusterView,
  unixMs: number,
): boolean =>
  ABSENCES.includes(kind) && remainingUpgradeMs(state.hostSpecs.get(host)?.labels, unixMs) > 0

/** It covers whole projects: a service fails without its database, also if it has no `depends_on`. */
const isCausedByReboot = (
  { kind, host, project = '' }: ClusterProblem,
  hostId: string,
  view: ClusterView,
): boolean =>
  EFFECTS_ON_HOST.includes(kind)
    ? host === hostId
    : EFFECTS_ON_PROJECT.includes(kind) &&
      listServicesOn(hostId, view).map(projectOfKey).includes(project)

/** Those with a replica or a standby copy on the host, and those whose data has left it. */
const listServicesOn = (hostId: string, { state, slots }: ClusterView): string[] => [
  ...slots.filter(({ owner }) => owner?.host === hostId).map(({ serviceKey }) => serviceKey),
  ...[...listCurrentSeries(state), ...state.custody.handovers]
    .filter(({ from, to }) => from === hostId || to === hostId)
    .flatMap(({ volumes }) => listUsers(state, volumes)),
]
