import type { StatusLevel } from '../../history/timeline.ts'
import { formatCommit, releaseName } from '../../views/text/release-id.ts'
import { byTime, type DashboardRelease } from '../protocol.ts'
import { Steps } from './command-text.tsx'
import { formatTime, itemHref, Section, StatusIcon, useShowMore } from './components.tsx'
import type { ItemMap } from './state.ts'

const OUTCOME_LEVELS = new Map<string, StatusLevel>([
  ['in-progress', 'busy'],
  ['waiting', 'busy'],
  ['failed', 'warn'],
  ['rolled-back', 'warn'],
])

/** The releases of all services, the newest first. */
export const listReleases = (items: ItemMap): DashboardRelease[] =>
  [...items.values()]
    .flatMap(({ releases = [] }) => releases)
    .sort((a, b) => byTime({ time: b.time ?? '' }, { time: a.time ?? '' }))

const describeRelease = ({
  time,
  image,
  user,
  host,
  git,
  deploy,
  changes,
  rollback_to,
}: DashboardRelease) =>
  [
    time && formatTime(time),
    image.name,
    git && `commit ${formatCommit(git)}`,
    deploy && `deploy ${deploy}`,
    [user, host].filter(Boolean).join('@'),
    rollback_to && `back to release ${rollback_to}`,
    changes?.length && `changed ${changes.join(', ')}`,
  ]
    .filter(Boolean)
    .join(' · ')

export const Releases = ({ releases }: { releases: readonly DashboardRelease[] }) => {
  const [visible, moreButton] = useShowMore(releases, 3, 20)
  if (releases.length === 0) return null
  return (
    <Section title="Releases">
      <ol class="parts">
        {visible.map((release) => {
          const { project, service, id, outcome, is_current, reason } = release
          const name = `${project}/${service}`
          return (
            <li key={`${name}/${id}`}>
              <StatusIcon level={OUTCOME_LEVELS.get(outcome) ?? 'off'} />
              <a href={itemHref(`service/${name}`)}>{name}</a> release{' '}
              {releaseName(release, releases)}: {outcome.replace('-', ' ')}
              {is_current && ', current'}
              <p class="quiet">{describeRelease(release)}</p>
              {reason}
              <Steps steps={release.steps} />
            </li>
          )
        })}
      </ol>
      {moreButton}
    </Section>
  )
}
