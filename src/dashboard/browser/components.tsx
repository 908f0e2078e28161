import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { StatusLevel } from '../../history/timeline.ts'
import { type DashboardItem, type Gauge, isFull } from '../protocol.ts'

export const itemHref = (id: string): string =>
  `#/${id.split('/').map(encodeURIComponent).join('/')}`

export const pluralize = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count.toLocaleString('en')} ${count === 1 ? singular : plural}`

/** Each level has its own shape, so color is not needed. Text next to it gives the state. */
export const StatusIcon = ({ level }: { level: StatusLevel }) => (
  <span class={`mark ${level}`} aria-hidden="true" />
)

/** A small link to an item. */
export const Chip = ({ item, label = item.name }: { item: DashboardItem; label?: string }) => (
  <a
    class={`chip ${item.level}`}
    href={itemHref(item.id)}
    title={`${item.name} ${item.state}`}
    aria-label={`${label} ${item.state}`}
  >
    <StatusIcon level={item.level} />
    {label}
  </a>
)

export const Section = ({ title, children }: { title: string; children: ComponentChildren }) => (
  <section aria-label={title}>
    <h2>{title}</h2>
    {children}
  </section>
)

/** A row of a description list. */
export const Fact = ({ label, children }: { label: string; children: ComponentChildren }) => (
  <>
    <dt>{label}</dt>
    <dd>{children}</dd>
  </>
)

export const Gauges = ({ gauges }: { gauges: readonly Gauge[] }) => (
  <dl class="gauges">
    {gauges.map((gauge) => (
      <Fact key={gauge.label} label={gauge.label}>
        {gauge.text}
        {isFull(gauge) && (
          <strong>
            {' '}
            <StatusIcon level="warn" />
            {gauge.fraction >= 0.98 ? 'full' : 'nearly full'}
          </strong>
        )}
        <progress class={isFull(gauge) ? 'warn' : ''} value={gauge.fraction} aria-hidden="true" />
      </Fact>
    ))}
  </dl>
)

export const formatRestarts = ({ restarts }: DashboardItem): string =>
  restarts ? ` · ${pluralize(restarts, 'restart')}` : ''

const TIME_FORMAT = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' })
const DATE_FORMAT = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric' })

export const formatDateTime = (time: string | number): string =>
  `${DATE_FORMAT.format(new Date(time))} ${TIME_FORMAT.format(new Date(time))}`

/** Includes the date, unless it is today. */
export const formatTime = (time: string | number): string => {
  const date = new Date(time)
  if (Number.isNaN(date.getTime())) return ''
  const isToday = date.toDateString() === new Date().toDateString()
  return isToday ? TIME_FORMAT.format(date) : formatDateTime(time)
}

export const formatDuration = (ms: number): string => {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7_200) return `${Math.floor(seconds / 60)} min`
  return seconds < 172_800
    ? `${Math.floor(seconds / 3_600)} h`
    : `${Math.floor(seconds / 86_400)} days`
}

export const TimeAgo = ({ time }: { time: string }) => {
  const [, tick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => tick(Date.now()), 1_000)
    return () => clearInterval(timer)
  }, [])
  const elapsedMs = Date.now() - Date.parse(time)
  const distance = formatDuration(Math.abs(elapsedMs))
  return (
    <time dateTime={time}>
      {formatTime(time)} ({elapsedMs < -1_000 ? `in ${distance}` : `${distance} ago`})
    </time>
  )
}

/** Returns the first entries of a list, and a button that shows more. */
export const useShowMore = <T,>(entries: readonly T[], initialLimit: number, step = 100) => {
  const [added, setAdded] = useState(0)
  const limit = initialLimit + added
  const button = entries.length > limit && (
    <button type="button" class="more" onClick={() => setAdded(added + step)}>
      Show more ({entries.length - limit})
    </button>
  )
  return [entries.slice(0, limit), button] as const
}
