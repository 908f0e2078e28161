import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { StatusLevel } from '../../history/timeline.ts'
import type { DashboardItem } from '../protocol.ts'

export const hrefOf = (id: string): string => `#/${id.split('/').map(encodeURIComponent).join('/')}`

export const counted = (count: number, one: string, many = `${one}s`): string =>
  `${count.toLocaleString('en')} ${count === 1 ? one : many}`

/** Each level has a shape of its own, and words stand beside it. */
export const Mark = ({ level }: { level: StatusLevel }) => (
  <span class={`mark ${level}`} aria-hidden="true" />
)

/** A small link to an item; `label` in place of its name. */
export const Chip = ({ item, label = item.name }: { item: DashboardItem; label?: string }) => (
  <a
    class={`chip ${item.level}`}
    href={hrefOf(item.id)}
    title={`${item.name} ${item.state}`}
    aria-label={`${label} ${item.state}`}
  >
    <Mark level={item.level} />
    {label}
  </a>
)

export const Section = ({ title, children }: { title: string; children: ComponentChildren }) => (
  <section aria-label={title}>
    <h2>{title}</h2>
    {children}
  </section>
)

const TIME = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium', hourCycle: 'h23' })
const DAY = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric' })

/** With its day, unless that is today. */
export const clockOf = (time: string | number): string => {
  const date = new Date(time)
  if (Number.isNaN(date.getTime())) return ''
  return `${date.toDateString() === new Date().toDateString() ? '' : `${DAY.format(date)} `}${TIME.format(date)}`
}

const spanOf = (ms: number): string => {
  const s = Math.max(0, Math.floor(ms / 1000))
  if (s < 120) return `${s} s`
  if (s < 7_200) return `${Math.floor(s / 60)} min`
  return s < 172_800 ? `${Math.floor(s / 3_600)} h` : `${Math.floor(s / 86_400)} days`
}

export const When = ({ time }: { time: string }) => {
  const [, tick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => tick(Date.now()), 1_000)
    return () => clearInterval(timer)
  }, [])
  return (
    <time dateTime={time}>
      {clockOf(time)} ({spanOf(Date.now() - Date.parse(time))} ago)
    </time>
  )
}

/** The start of a list, and a button for more. */
export const useMore = <T,>(all: readonly T[], first: number, step = 100) => {
  const [most, setMost] = useState(first)
  const button = all.length > most && (
    <button type="button" class="more" onClick={() => setMost(most + step)}>
      Show more ({all.length - most})
    </button>
  )
  return [all.slice(0, most), button] as const
}
