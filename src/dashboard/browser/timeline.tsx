import type { TimelineEntry } from '../../history/timeline.ts'
import { clockOf, hrefOf, Mark, Section, useMore } from './components.tsx'
import type { Items } from './state.ts'

/** The newest first. */
export const Timeline = ({
  title,
  moments,
  items,
}: {
  title: string
  moments: readonly TimelineEntry[]
  items: Items
}) => {
  const [some, more] = useMore(moments.toReversed(), 15)
  return (
    <Section title={title}>
      {some.length === 0 && <p class="quiet">Nothing has happened.</p>}
      <ol class="timeline">
        {some.map(({ time, level, text, about }) => {
          const id = about.find((one) => items.has(one))
          return (
            <li key={time + text}>
              <time dateTime={time}>{clockOf(time)}</time>
              <Mark level={level} />
              {id ? <a href={hrefOf(id)}>{text}</a> : <span>{text}</span>}
            </li>
          )
        })}
      </ol>
      {more}
    </Section>
  )
}
