import { HISTORY_MINUTES, MINUTE_MS, type UsageMinute } from '../../history/usage.ts'
import { Section } from './components.tsx'

const METRICS = [
  ['cpu', 'CPU', (value: number) => `${value.toFixed(1)} %`],
  ['memory', 'Memory', (value: number) => `${(value / 1e6).toFixed(value < 1e7 ? 1 : 0)} MB`],
  ['connections', 'Proxied connections', (value: number) => `${value} this minute`],
] as const

export const UsageCharts = ({
  minutes: loaded,
}: {
  minutes: readonly UsageMinute[] | undefined
}) => {
  const minutes = loaded ?? []
  const last = minutes.at(-1)
  return (
    <Section title="Last hour">
      {!last && <p class="quiet">{loaded ? 'No data yet.' : 'Loading'}</p>}
      <div class="charts">
        {last &&
          METRICS.map(([key, title, format]) => {
            const peak = Math.max(...minutes.map((minute) => minute[key]))
            // A minute without data leaves a gap in the line.
            const path = minutes.map((minute, index) => {
              const isContinuous = minutes[index - 1]?.at === minute.at - MINUTE_MS
              return `${isContinuous ? 'L' : 'M'}${HISTORY_MINUTES - 0.5 - (last.at - minute.at) / MINUTE_MS} ${19 - (18 * minute[key]) / (peak || 1)}h0`
            })
            return (
              <figure key={key}>
                <figcaption>
                  {title}
                  <strong>{format(last[key])}</strong>
                  <span class="quiet">
                    highest: {key === 'connections' ? `${peak} a minute` : format(peak)}
                  </span>
                </figcaption>
                <svg
                  viewBox={`0 0 ${HISTORY_MINUTES} 20`}
                  preserveAspectRatio="none"
                  aria-hidden="true"
                >
                  <path d={path.join('')} />
                </svg>
              </figure>
            )
          })}
      </div>
    </Section>
  )
}
