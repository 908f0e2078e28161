import { HISTORY_MINUTES, MINUTE_MS, type UsageMinute } from '../../history/usage.ts'
import { Section } from './components.tsx'

type Metric = {
  key: 'cpu' | 'memory' | 'connections'
  title: string
  format(value: number): string
  formatPeak?(value: number): string
  /** Says what the figure misses. A zero then proves nothing, and is not drawn. */
  omission?: string
}

const METRICS: readonly Metric[] = [
  { key: 'cpu', title: 'CPU', format: (value) => `${value.toFixed(1)} %` },
  {
    key: 'memory',
    title: 'Memory',
    format: (value) => `${(value / 1e6).toFixed(value < 1e7 ? 1 : 0)} MB`,
  },
  {
    key: 'connections',
    title: 'Routed connections',
    format: (value) => (value > 0 ? `${value} this minute` : 'none counted'),
    formatPeak: (value) => `${value} a minute`,
    omission: 'Direct ones, such as from outside to a published port, are not counted.',
  },
]

export const UsageCharts = ({ minutes }: { minutes: readonly UsageMinute[] | undefined }) => {
  const last = minutes?.at(-1)
  return (
    <Section title="Last hour">
      {!last && <p class="quiet">{minutes ? 'No data yet.' : 'Loading'}</p>}
      <div class="charts">
        {minutes &&
          last &&
          METRICS.map((metric) => (
            <Chart key={metric.key} metric={metric} minutes={minutes} last={last} />
          ))}
      </div>
    </Section>
  )
}

type ChartProps = { metric: Metric; minutes: readonly UsageMinute[]; last: UsageMinute }

const Chart = ({ metric, minutes, last }: ChartProps) => {
  const { key, title, format, formatPeak = format, omission } = metric
  const drawn = omission ? minutes.filter((minute) => minute[key] > 0) : minutes
  const peak = Math.max(...drawn.map((minute) => minute[key]))
  // A minute without data leaves a gap in the line.
  const path = drawn.map((minute, index) => {
    const isContinuous = drawn[index - 1]?.at === minute.at - MINUTE_MS
    return `${isContinuous ? 'L' : 'M'}${HISTORY_MINUTES - 0.5 - (last.at - minute.at) / MINUTE_MS} ${19 - (18 * minute[key]) / (peak || 1)}h0`
  })
  return (
    <figure>
      <figcaption>
        {title}
        <strong>{format(last[key])}</strong>
        {drawn.length > 0 && <span class="quiet">highest: {formatPeak(peak)}</span>}
      </figcaption>
      {drawn.length > 0 && (
        <svg viewBox={`0 0 ${HISTORY_MINUTES} 20`} preserveAspectRatio="none" aria-hidden="true">
          <path d={path.join('')} />
        </svg>
      )}
      {omission && <p class="quiet">{omission}</p>}
    </figure>
  )
}
