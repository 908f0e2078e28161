import type { TimelineEntry } from '../../history/timeline.ts'
import { PastSteps } from './command-text.tsx'
import { formatTime, itemHref, Section, StatusIcon, useShowMore } from './components.tsx'
import type { ItemMap } from './state.ts'

/** Shows the newest entry first. */
export const Timeline = ({
  title,
  entries,
  items,
}: {
  title: string
  entries: readonly TimelineEntry[]
  items: ItemMap
}) => {
  const [visible, moreButton] = useShowMore(entries.toReversed(), 15)
  return (
    <Section title={title}>
      {visible.length === 0 && <p class="quiet">No changes yet.</p>}
      <ol class="timeline">
        {visible.map(({ time, level, text, steps, about }) => {
          const id = about.find((subject) => items.has(subject))
          return (
            <li key={time + text}>
              <time dateTime={time}>{formatTime(time)}</time>
              <StatusIcon level={level} />
              <span>
                {id ? <a href={itemHref(id)}>{text}</a> : text}
                {steps && <PastSteps steps={steps} />}
              </span>
            </li>
          )
        })}
      </ol>
      {moreButton}
    </Section>
  )
}
