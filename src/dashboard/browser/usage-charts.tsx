import { HISTORY_MINUTES, MINUTE_MS, type UsageMinute } from '../../history/usage.ts'
import { Section } from './components.tsx'

const KINDS = [
  ['cpu', 'Processor', (value: number) => `${value.toFixed(1)} %`],
  ['memory', 'Memory', (value: number) => `${(value / 1e6).toFixed(value < 1e7 ? 1 : 0)} MB`],
  ['connections', 'Forwarded connections', (value: number) => `${value} this minute`],
] as const

export const Curves = ({ minutes: given }: { minutes: readonly UsageMinute[] | undefined }) => {
  const minutes = given ?? []
  const last = minutes.at(-1)
  return (
    <Section title="Last hour">
      {!last && <p class="quiet">{given ? 'No figures yet.' : 'Asking the nodes'}</p>}
      <div class="curves">
        {last &&
          KINDS.map(([key, title, show]) => {
            const most = Math.max(...minutes.map((one) => one[key]))
            // A minute without figures is a gap.
            const path = minutes.map((one, at) => {
              const isNext = minutes[at - 1]?.at === one.at - MINUTE_MS
              return `${isNext ? 'L' : 'M'}${HISTORY_MINUTES - 0.5 - (last.at - one.at) / MINUTE_MS} ${19 - (18 * one[key]) / (most || 1)}h0`
            })
            return (
              <figure key={key}>
                <figcaption>
                  {title}
                  <strong>{show(last[key])}</strong>
                  <span class="quiet">
                    highest: {key === 'connections' ? `${most} a minute` : show(most)}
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
