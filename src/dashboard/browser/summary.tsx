import { isProblem, type StatusLevel } from '../../history/timeline.ts'
import type { DashboardItem } from '../protocol.ts'
import { Chip, counted, hrefOf, Mark, useMore, When } from './components.tsx'
import { byUrgency, type Items, itemsOf, type Shown } from './state.ts'

/** What users notice comes first. Replicas, children and roles are in the trouble of one of these. */
const WHOLES: readonly DashboardItem['kind'][] = ['service', 'node', 'host']

export type Verdict = {
  level: StatusLevel
  text: string
  more?: string
  troubles: readonly DashboardItem[]
}

export const verdictOf = ({ phase, lost, items }: Shown): Verdict => {
  const only = (level: StatusLevel, text: string, more = ''): Verdict => ({
    level,
    text,
    more,
    troubles: [],
  })
  if (phase === 'asking') return only('busy', 'Asking the cluster')
  if (phase === 'refused')
    return only(
      'warn',
      'This address has expired',
      'Each works once and for a minute. For a new one, press Enter where serfnode open runs.',
    )
  if (phase === 'ended')
    return only(
      'warn',
      'Not connected',
      'serfnode open has ended or cannot be reached. What you see below is out of date.',
    )
  if (lost)
    return only(
      'warn',
      'Looking for a node that answers',
      `What you see below is out of date: ${lost}.`,
    )
  const all = [...items.values()]
  const wholes = all.filter(({ kind }) => WHOLES.includes(kind))
  const isOnLostHost = ({ parents, source }: DashboardItem): boolean =>
    !source &&
    itemsOf(items, parents).some(({ kind, level }) => kind === 'host' && level === 'down')
  const troubles = wholes
    .filter((one) => isProblem(one) && !isOnLostHost(one))
    .sort(
      (a, b) =>
        Number(b.isCause ?? false) - Number(a.isCause ?? false) ||
        (a.level === b.level && WHOLES.indexOf(a.kind) - WHOLES.indexOf(b.kind)) ||
        byUrgency(a, b),
    )
  const first = troubles[0] ?? wholes.find(({ level }) => level === 'busy')
  if (first && troubles.length > 0) {
    const more = troubles.length > 1 ? `and ${counted(troubles.length - 1, 'more problem')}` : ''
    return { level: first.level, text: `${first.name} ${first.state}`, more, troubles }
  }
  const counts = (['host', 'service', 'replica', 'node'] as const).flatMap((kind) => {
    const { length } = all.filter((one) => one.kind === kind)
    return length > 0 ? counted(length, kind) : []
  })
  return only(
    first ? 'busy' : 'ok',
    first ? `${first.name} ${first.state}` : 'All is well',
    counts.join(' · '),
  )
}

/** Why, since when, who else, and what to do. */
export const Why = ({
  item: { reason, since, affects, advice },
  items,
}: {
  item: DashboardItem
  items: Items
}) => {
  const [affected, more] = useMore(itemsOf(items, affects), 5)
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
            <When time={since} />
          </dd>
        </>
      )}
      {affected.length > 0 && (
        <>
          <dt>Affects</dt>
          <dd class="chips">
            {affected.map((one) => (
              <Chip key={one.id} item={one} />
            ))}
            {more}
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

export const FirstLook = ({ verdict, shown }: { verdict: Verdict; shown: Shown }) => {
  const [troubles, more] = useMore(verdict.troubles, 3)
  const last = verdict.level === 'ok' && shown.moments.findLast(isProblem)
  return (
    <section class={`verdict ${verdict.level}`} aria-label="Summary">
      <h1 tabIndex={-1}>
        <Mark level={verdict.level} />
        {verdict.text}
      </h1>
      {verdict.more && <p>{verdict.more}</p>}
      {last && (
        <p class="quiet">
          Last trouble: {last.text}, <When time={last.time} />
        </p>
      )}
      <div class="troubles">
        {troubles.map((item) => (
          <article key={item.id}>
            <h2>
              <Mark level={item.level} />
              <a href={hrefOf(item.id)}>{item.name}</a> {item.state}
            </h2>
            <Why item={item} items={shown.items} />
          </article>
        ))}
      </div>
      {more}
    </section>
  )
}
