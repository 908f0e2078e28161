import { isProblem, type StatusLevel } from '../../history/timeline.ts'
import type { DashboardItem, DashboardProblem } from '../protocol.ts'
import { Steps } from './command-text.tsx'
import { Chip, itemHref, pluralize, StatusIcon, TimeAgo, useShowMore } from './components.tsx'
import { type DashboardState, displayKind, getItems, type ItemMap } from './state.ts'

const TOP_LEVEL_KINDS: readonly DashboardItem['kind'][] = ['service', 'node', 'host']

const UNDER_LOAD = 'Running under heavy load'
const MAX_OVERLOADS = 3

type ClusterSummary = {
  level: StatusLevel
  text: string
  more?: string
  problems: readonly DashboardProblem[]
}

export const summarize = ({
  phase,
  lost,
  items,
  problems = [],
}: DashboardState): ClusterSummary => {
  const withoutProblems = (level: StatusLevel, text: string, more = ''): ClusterSummary => ({
    level,
    text,
    more,
    problems: [],
  })
  if (phase === 'connecting') return withoutProblems('busy', 'Connecting to the cluster')
  if (phase === 'refused')
    return withoutProblems(
      'warn',
      'This address has expired',
      'An address works once, within a minute. For a new one, press Enter where serfnode open runs.',
    )
  if (phase === 'disconnected')
    return withoutProblems(
      'warn',
      'Not connected',
      'serfnode open has exited or cannot be reached. What you see below is out of date.',
    )
  if (lost)
    return withoutProblems(
      'warn',
      'Looking for a node that answers',
      `What you see below is out of date: ${lost}.`,
    )
  if (problems[0]) return { level: problems[0].level, text: problems[0].title, problems }
  const allItems = [...items.values()]
  const first = allItems.find(
    ({ kind, level }) => level === 'busy' && TOP_LEVEL_KINDS.includes(kind),
  )
  const counts = (['host', 'service', 'volume', 'job', 'replica', 'node'] as const).flatMap(
    (kind) => {
      const { length } = allItems.filter((item) => displayKind(item) === kind)
      return length > 0 ? pluralize(length, kind) : []
    },
  )
  if (!first && allItems.some(({ overload }) => overload))
    return withoutProblems('warn', UNDER_LOAD, counts.join(' · '))
  return withoutProblems(
    first ? 'busy' : 'ok',
    first ? `${first.name} ${first.state}` : 'All is well',
    counts.join(' · '),
  )
}

/** Whether a copy takes over, the next steps, then the reason for an item's state, its start and its impact. */
export const StatusDetails = ({
  item: { reason, since, affects, steps, takeovers = [], symptoms = [], lacksDependency },
  items,
}: {
  item: Omit<DashboardProblem, 'title'> & Pick<DashboardItem, 'lacksDependency'>
  items: ItemMap
}) => {
  const [affected, moreButton] = useShowMore(getItems(items, affects), 5)
  const [reasons, moreReasons] = useShowMore(reason ? [reason, ...symptoms] : symptoms, 3)
  return (
    <div class="status">
      {takeovers.map(({ text, at }) => (
        <p key={text} class="takeover">
          {text}
          {at && ' at '}
          {at && <TimeAgo time={at} />}
        </p>
      ))}
      <Steps steps={steps} />
      <dl>
        {reasons.length > 0 && (
          <>
            <dt>Why</dt>
            <dd>
              {reasons.map((text) => (
                <p key={text} class="reason">
                  {text}
                </p>
              ))}
              {moreReasons}
            </dd>
          </>
        )}
        {since && !lacksDependency && (
          <>
            <dt>Since</dt>
            <dd>
              <TimeAgo time={since} />
            </dd>
          </>
        )}
        {affected.length > 0 && (
          <>
            <dt>Affects</dt>
            <dd class="chips">
              {affected.map((dependent) => (
                <Chip key={dependent.id} item={dependent} />
              ))}
              {moreButton}
            </dd>
          </>
        )}
      </dl>
    </div>
  )
}

const Title = ({ problem: { item, title } }: { problem: DashboardProblem }) =>
  item ? <a href={itemHref(item)}>{title}</a> : <span>{title}</span>

export const Summary = ({
  summary,
  dashboard,
}: {
  summary: ClusterSummary
  dashboard: DashboardState
}) => {
  const [headline, ...others] = summary.problems
  const [problems, moreButton] = useShowMore(others, 3)
  const { counts = [], items } = dashboard
  const overloaded = [...items.values()].filter(({ overload }) => overload)
  const lastProblem =
    (summary.level === 'ok' || summary.text === UNDER_LOAD) && dashboard.moments.findLast(isProblem)
  return (
    <section class={`summary ${summary.level}`} aria-label="Summary">
      <h1 tabIndex={-1}>
        <StatusIcon level={summary.level} />
        {headline ? <Title problem={headline} /> : summary.text}
      </h1>
      {headline && counts.length > 0 && <p class="counts">{counts.join(' · ')}</p>}
      {headline && <StatusDetails item={headline} items={dashboard.items} />}
      {summary.more && <p>{summary.more}</p>}
      {overloaded.slice(0, MAX_OVERLOADS).map(({ id, name, overload }) => (
        <p key={id}>
          <StatusIcon level="warn" />
          <strong>{name} is overloaded:</strong> {overload}
        </p>
      ))}
      {lastProblem && (
        <p class="quiet">
          Last problem: {lastProblem.text}, <TimeAgo time={lastProblem.time} />
        </p>
      )}
      <div class="problems">
        {problems.map((problem) => (
          <article key={problem.id}>
            <h2>
              <StatusIcon level={problem.level} />
              <Title problem={problem} />
            </h2>
            <StatusDetails item={problem} items={dashboard.items} />
          </article>
        ))}
      </div>
      {moreButton}
    </section>
  )
}
