import { HISTORY_MINUTES, MINUTE_MS, type UsageMinute } from '../../history/usage.ts'
import { axisMaximum, formatBytes } from '../format.ts'
import type { ItemDetails } from '../protocol.ts'
import { Section } from './components.tsx'

type Metric = {
  key: 'cpu' | 'memory' | 'connections'
  title: string
  format(value: number): string
  formatPeak?(value: number): string
  /** Says what the figure misses. A zero then proves nothing, and is not drawn. */
  omission?: string
}

const formatClock = (time: number): string =>
  new Date(time).toLocaleTimeString(undefined, { timeStyle: 'short', hourCycle: 'h23' })

const METRICS: readonly Metric[] = [
  { key: 'cpu', title: 'CPU', format: (value) => `${value.toFixed(1)} %` },
  {
    key: 'memory',
    title: 'Memory',
    format: formatBytes,
  },
  {
    key: 'connections',
    title: 'Routed connections',
    format: (value) => (value > 0 ? `${value} this minute` : 'none counted'),
    formatPeak: (value) => `${value} a minute`,
    omission: 'Direct ones, such as from outside to a published port, are not counted.',
  },
]

export const UsageCharts = ({ details }: { details: ItemDetails | undefined }) => {
  const { minutes, capacity } = details ?? {}
  const last = minutes?.at(-1)
  return (
    <Section title="Last hour">
      {!last && <p class="quiet">{minutes ? 'No data yet.' : 'Loading'}</p>}
      <div class="charts">
        {minutes &&
          last &&
          METRICS.map((metric) => (
            <Chart
              key={metric.key}
              metric={metric}
              minutes={minutes}
              last={last}
              capacity={capacity}
            />
          ))}
      </div>
    </Section>
  )
}

type ChartProps = {
  metric: Metric
  minutes: readonly UsageMinute[]
  last: UsageMinute
  capacity: Partial<Record<Metric['key'], number>> | undefined
}

const Chart = ({ metric, minutes, last, capacity }: ChartProps) => {
  const { key, title, format, formatPeak = format, omission } = metric
  const drawn = omission ? minutes.filter((minute) => minute[key] > 0) : minutes
  const peak = Math.max(...drawn.map((minute) => minute[key]))
  const top = capacity?.[key] || axisMaximum(peak)
  // A minute without data leaves a gap in the line.
  const path = drawn.map((minute, index) => {
    const isContinuous = drawn[index - 1]?.at === minute.at - MINUTE_MS
    return `${isContinuous ? 'L' : 'M'}${HISTORY_MINUTES - 0.5 - (last.at - minute.at) / MINUTE_MS} ${20 - (20 * minute[key]) / top}h0`
  })
  return (
    <figure>
      <figcaption>
        {title}
        <strong>{format(last[key])}</strong>
        {drawn.length > 0 && <span class="quiet">highest: {formatPeak(peak)}</span>}
      </figcaption>
      {drawn.length > 0 && (
        <div class="plot quiet">
          <div class="axis vertical">
            <span>{formatPeak(top)}</span>
            <span>0</span>
          </div>
          <svg viewBox={`0 0 ${HISTORY_MINUTES} 20`} preserveAspectRatio="none" aria-hidden="true">
            <path d={path.join('')} />
          </svg>
          <div class="axis horizontal">
            <span>−{HISTORY_MINUTES} min</span>
            <span>{formatClock(last.at)}</span>
          </div>
        </div>
      )}
      {omission && <p class="quiet">{omission}</p>}
    </figure>
  )
}
