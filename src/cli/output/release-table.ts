import { toServiceKey } from '../../lib/replica-key.ts'
import { formatReason } from '../../lib/steps.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import { formatImage } from '../../operations/releases/release-names.ts'
import { formatAge } from '../../spec/units.ts'
import type { DeployView, ReleaseOutcome, ReleaseView } from '../../views/release-view.ts'
import { formatList } from '../../views/text/format.ts'
import { deployName, formatCommit, releaseName } from '../../views/text/release-id.ts'
import { type Column, renderTable } from './table.ts'

const MAX_CHANGES_SHOWN = 6

const OUTCOMES: Readonly<Record<ReleaseOutcome, { text: string; style?: Style }>> = {
  'in-progress': { text: 'in progress', style: 'yellow' },
  waiting: { text: 'waiting', style: 'yellow' },
  deployed: { text: 'deployed', style: 'green' },
  failed: { text: 'failed', style: 'red' },
  'rolled-back': { text: 'rolled back', style: 'red' },
  superseded: { text: 'superseded' },
  overruled: { text: 'overruled', style: 'yellow' },
  removed: { text: 'removed' },
}

/** `clock` is in Unix ms. */
export const renderReleases = (
  releases: readonly ReleaseView[],
  screen: Pick<Screen, 'columns' | 'paint'>,
  clock: number,
  prefix?: string,
): string => {
  const columns: Column<ReleaseView>[] = [
    { title: 'SERVICE', rank: 2, value: ({ project, service }) => toServiceKey(project, service) },
    { title: 'RELEASE', rank: 0, overflow: 'never', value: (each) => releaseName(each, releases) },
    ...originColumns(clock),
    { title: 'IMAGE', rank: 4, minWidth: 16, value: ({ image }) => formatImage(image) },
    {
      title: 'OUTCOME',
      rank: 1,
      overflow: 'never',
      value: ({ outcome }) => OUTCOMES[outcome]?.text ?? outcome,
      style: ({ outcome }) => OUTCOMES[outcome]?.style,
    },
    COMMIT_COLUMN,
    { title: 'CHANGES', rank: 6, overflow: 'below', optional: true, value: describeChanges },
    {
      title: 'REASON',
      rank: 7,
      overflow: 'below',
      optional: true,
      value: (each) => describeReason(each, prefix),
    },
  ]
  return renderTable(columns, releases, screen)
}

export const renderDeploys = (
  deploys: readonly DeployView[],
  releases: readonly ReleaseView[],
  screen: Pick<Screen, 'columns' | 'paint'>,
  clock: number,
): string => {
  const columns: Column<DeployView>[] = [
    { title: 'PROJECT', rank: 2, value: ({ project }) => project },
    { title: 'DEPLOY', rank: 0, overflow: 'never', value: (each) => deployName(each, deploys) },
    ...originColumns(clock),
    COMMIT_COLUMN,
    {
      title: 'CHANGES',
      rank: 6,
      overflow: 'below',
      value: (each) => describeDeploy(each, releases),
    },
  ]
  return renderTable(columns, deploys, screen)
}

const originColumns = (clock: number): Column<ReleaseView | DeployView>[] => [
  {
    title: 'WHEN',
    rank: 3,
    overflow: 'never',
    value: ({ time }) => (time ? `${formatAge(clock - Date.parse(time))} ago` : '-'),
  },
  {
    title: 'FROM',
    rank: 5,
    value: ({ host, user }) => [user, host].filter(Boolean).join('@') || '-',
  },
]

const COMMIT_COLUMN: Column<ReleaseView | DeployView> = {
  title: 'COMMIT',
  rank: 3,
  overflow: 'never',
  optional: true,
  value: ({ git }) => (git ? formatCommit(git) : ''),
}

const describeDeploy = (
  { project, host, released, removed, settings }: DeployView,
  releases: readonly ReleaseView[],
): string => {
  const names = released.map(({ service, number, before }) => {
    const release = releases.find(
      (each) =>
        each.project === project &&
        each.service === service &&
        each.number === number &&
        each.host === host,
    )
    const note = release?.outcome === 'rolled-back' ? ' (rolled back)' : before ? '' : ' (added)'
    return `${service} ${release ? releaseName(release, releases) : number}${note}`
  })
  return [names, removed.map((service) => `${service} removed`), settings]
    .flatMap((list) => formatList(list, MAX_CHANGES_SHOWN) || [])
    .join('; ')
}

const describeChanges = ({ changes, rollback_to }: ReleaseView): string => {
  if (!changes) return ''
  const names = changes.length > 0 ? formatList(changes, MAX_CHANGES_SHOWN) : 'recreated'
  return rollback_to === undefined ? names : `rollback to ${rollback_to}: ${names}`
}

const describeReason = ({ outcome, reason = '', steps }: ReleaseView, prefix?: string): string =>
  outcome === 'overruled'
    ? 'another host changed it at the same time or during a partition, and the later change won; to deploy this one, repeat its command'
    : formatReason({ reason, steps }, prefix)
