import { listUserLabels } from '../../connect/clusters/cluster-labels.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Screen } from '../../lib/terminal/screen.ts'
import type { VersionedHost } from '../../operations/hosts/host-versions.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { formatAge } from '../../spec/units.ts'
import type { HandoverView } from '../../views/custody-view.ts'
import {
  describeMove,
  describeStandby,
  formatHandover,
  isUnderWay,
  listVolumes,
} from '../../views/diagnosis/custody-notes.ts'
import type { DiagnosedPlacement } from '../../views/diagnosis/problem.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import { formatUtc } from '../../views/text/format.ts'
import { hostState, listOverloads, type Machines } from '../../views/text/machines.ts'
import { releaseId } from '../../views/text/release-id.ts'
import { renderJobs } from './job-table.ts'
import { formatImage, stateStyle } from './node-table.ts'
import {
  formatProblem,
  formatProblemSteps,
  formatRemovalAdvice,
  hasCopyAtHand,
} from './problems.ts'
import { type ReplicaRow, toReplicaRow } from './replica-rows.ts'
import { type Column, renderTable } from './table.ts'
import { renderUrls } from './url-table.ts'

const NONE = '-'

export const VERSION_COLUMNS: Column<VersionedHost>[] = [
  { title: 'VERSION', value: ({ version = NONE }) => version, rank: 2, overflow: 'never' },
  { title: 'ADDRESS', value: ({ address = NONE }) => address, rank: 2, overflow: 'never' },
]

const hostColumns = (
  machines: Machines,
  extra: readonly Column<HostView>[],
): Column<HostView>[] => [
  { title: 'HOST', value: ({ name }) => name, rank: 0 },
  {
    title: 'STATE',
    value: (host) => hostState(machines, host),
    style: (host) => stateStyle(hostState(machines, host)),
    rank: 1,
    overflow: 'never',
  },
  { title: 'REPLICAS', value: ({ replicas }) => `${replicas}`, rank: 2 },
  ...extra,
  {
    title: 'LABELS',
    value: ({ labels }) => listUserLabels(labels).join(' '),
    rank: 4,
    optional: true,
  },
  {
    title: 'NOTE',
    value: ({ warnings, fetching }) =>
      [...warnings, ...fetching.map((image) => `fetching ${image}`)].join('; '),
    rank: 3,
    overflow: 'below',
    optional: true,
  },
]

/** No cell is empty and only the note has spaces, so a script can split a line into fields. */
const replicaColumns = (nowMs: number): Column<ReplicaRow>[] => [
  { title: 'REPLICA', value: ({ name }) => name, rank: 0, minWidth: 18 },
  {
    title: 'IMAGE',
    value: ({ image = NONE }) => formatImage(image),
    rank: 6,
    minWidth: 12,
    overflow: 'start',
  },
  { title: 'RELEASE', value: (row) => releaseId(row) ?? NONE, rank: 5, overflow: 'never' },
  {
    title: 'STATE',
    value: ({ state }) => state,
    style: ({ state }) => stateStyle(state),
    rank: 1,
    overflow: 'never',
  },
  { title: 'RESTARTS', value: ({ restarts }) => `${restarts ?? NONE}`, rank: 3, overflow: 'never' },
  {
    title: 'AGE',
    value: ({ since }) => (since ? formatAge(nowMs - Date.parse(since)) : NONE),
    rank: 4,
    overflow: 'never',
  },
  { title: 'HOST', value: ({ host = NONE }) => host, rank: 2, minWidth: 10 },
  {
    title: 'PORTS',
    value: ({ ports }) => ports.join(',') || NONE,
    rank: 7,
    minWidth: 9,
    overflow: 'end',
  },
  { title: 'NOTE', value: ({ note = '' }) => note, rank: 8, overflow: 'below', optional: true },
]

export const renderHosts = (
  machines: Machines,
  screen: Screen,
  extra: readonly Column<HostView>[] = [],
): string =>
  renderTable(hostColumns(machines, extra), machines.hosts, screen) +
  listOverloads(machines.hosts)
    .map((line) => `${screen.paint('yellow', printable(line))}\n`)
    .join('')

/** A host that is away has not given its volume the name of a copy yet. */
const hasOldDataAtHand = ({ installed, kept }: HandoverView): boolean =>
  installed && kept.some(({ name }) => parseCopyName(name))

const listCustodyNotes = (placement: PlacementView, nowMs: number, prefix: string): string[] => {
  const { moves = [], standbys = [], handovers = [] } = placement.custody ?? {}
  const open = handovers.filter(({ kept, installed }) => kept.length > 0 || !installed)
  return [
    ...moves
      .filter(isUnderWay)
      .map((each) => `${listVolumes(each)}: ${describeMove(each, placement)}`),
    ...standbys.map(
      (each) => `${listVolumes(each)}: ${describeStandby(each, placement, nowMs, prefix)}`,
    ),
    ...open.map((each) => `${listVolumes(each)}: ${formatHandover(each, placement, prefix)}`),
    ...(open.some(hasOldDataAtHand)
      ? [
          `to save old data: ${prefix} volume export NAME -o FILE`,
          `to delete old data: ${prefix} volume rm NAME`,
        ]
      : []),
  ]
}

/** The hosts, the replicas, URLs, scheduled jobs, copies of volumes, recent notices, and what is wrong. An outage that a copy may end comes first. */
export const renderPlacement = (
  placement: DiagnosedPlacement,
  machines: Machines,
  screen: Screen,
  nowMs: number,
  prefix = 'serfnode',
): string => {
  const { replicas, ingress, notices, jobs = [], problems = [] } = placement
  const rows = replicas
    .toSorted(
      (a, b) => Number(a.project === INGRESS_PROJECT) - Number(b.project === INGRESS_PROJECT),
    )
    .map((replica) => toReplicaRow(replica, machines, nowMs, prefix))
  return [
    problems
      .filter(hasCopyAtHand)
      .map((each) => formatProblem(each, screen, nowMs) + formatProblemSteps(each, prefix))
      .join(''),
    renderHosts(machines, screen),
    rows.length > 0 && renderTable(replicaColumns(nowMs), rows, screen),
    ingress && renderUrls(ingress, screen, prefix),
    jobs.length > 0 && renderJobs(jobs, screen, nowMs, prefix),
    listCustodyNotes(placement, nowMs, prefix)
      .map((line) => `${printable(line)}\n`)
      .join(''),
    notices.map(({ time, text }) => `${formatUtc(time)}  ${printable(text)}\n`).join(''),
    problems
      .filter((each) => !hasCopyAtHand(each))
      .map(
        (each) =>
          formatProblem(each, screen, nowMs) + formatRemovalAdvice(each, placement.hosts, prefix),
      )
      .join(''),
  ]
    .filter(Boolean)
    .join('\n')
}
