import { isProblem, type StatusLevel } from '../../history/timeline.ts'
import type { DashboardItem } from '../protocol.ts'
import { Chip, itemHref, pluralize, StatusIcon, TimeAgo, useShowMore } from './components.tsx'
import { byUrgency, type DashboardState, getItems, type ItemMap } from './state.ts'

/** In the order in which users notice them. Problems of other kinds of item show up in one of these. */
const TOP_LEVEL_KINDS: readonly DashboardItem['kind'][] = ['service', 'node', 'host']

type ClusterSummary = {
  level: StatusLevel
  text: string
  more?: string
  problems: readonly DashboardItem[]
}

export const summarize = ({ phase, lost, items }: DashboardState): ClusterSummary => {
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
  const allItems = [...items.values()]
  const topLevel = allItems.filter(({ kind }) => TOP_LEVEL_KINDS.includes(kind))
  const isOnUnreachableHost = ({ parents, source }: DashboardItem): boolean =>
    !source &&
    getItems(items, parents).some(({ kind, level }) => kind === 'host' && level === 'down')
  const problems = topLevel
    .filter((item) => isProblem(item) && !isOnUnreachableHost(item))
    .sort(
      (a, b) =>
        Number(b.isCause ?? false) - Number(a.isCause ?? false) ||
        (a.level === b.level &&
          TOP_LEVEL_KINDS.indexOf(a.kind) - TOP_LEVEL_KINDS.indexOf(b.kind)) ||
        byUrgency(a, b),
    )
  const first = problems[0] ?? topLevel.find(({ level }) => level === 'busy')
  if (first && problems.length > 0) {
    const more = problems.length > 1 ? `and ${pluralize(problems.length - 1, 'more problem')}` : ''
    return { level: first.level, text: `${first.name} ${first.state}`, more, problems }
  }
  const counts = (['host', 'service', 'replica', 'node'] as const).flatMap((kind) => {
    const { length } = allItems.filter((item) => item.kind === kind)
    return length > 0 ? pluralize(length, kind) : []
  })
  return withoutProblems(
    first ? 'busy' : 'ok',
    first ? `${first.name} ${first.state}` : 'All is well',
    counts.join(' · '),
  )
}

/** The reason for an item's state, its start, its impact and the next step. */
export const StatusDetails = ({
  item: { reason, since, affects, advice },
  items,
}: {
  item: DashboardItem
  items: ItemMap
}) => {
  const [affected, moreButton] = useShowMore(getItems(items, affects), 5)
  return (
    <dl>
      {reason && (
        <>
          <dt>Why</dt>
          <dd class="reason">{reason}</dd>
        </>
      )}
      {since && (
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
      {advice && (
        <>
          <dt>To do</dt>
          <dd>{advice}</dd>
        </>
      )}
    </dl>
  )
}

export const Summary = ({
  summary,
  dashboard,
}: {
  summary: ClusterSummary
  dashboard: DashboardState
}) => {
  const [problems, moreButton] = useShowMore(summary.problems, 3)
  const lastProblem = summary.level === 'ok' && dashboard.moments.findLast(isProblem)
  return (
    <section class={`summary ${summary.level}`} aria-label="Summary">
      <h1 tabIndex={-1}>
        <StatusIcon level={summary.level} />
        {summary.text}
      </h1>
      {summary.more && <p>{summary.more}</p>}
      {lastProblem && (
        <p class="quiet">
          Last problem: {lastProblem.text}, <TimeAgo time={lastProblem.time} />
        </p>
      )}
      <div class="problems">
        {problems.map((item) => (
          <article key={item.id}>
            <h2>
              <StatusIcon level={item.level} />
              <a href={itemHref(item.id)}>{item.name}</a> {item.state}
            </h2>
            <StatusDetails item={item} items={dashboard.items} />
          </article>
        ))}
      </div>
      {moreButton}
    </section>
  )
}
