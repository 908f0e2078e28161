import type { DashboardRisks } from '../protocol.ts'
import { CommandText } from './command-text.tsx'
import { Section, useShowMore } from './components.tsx'

export const Risks = ({ headline, causes }: DashboardRisks) => {
  const [shown, moreButton] = useShowMore(causes, 3)
  return (
    <Section title="If a host dies">
      <ul class="parts">
        <li class="quiet">{headline.replace(/^./, (letter) => letter.toUpperCase())}.</li>
        {shown.map(({ title, reason, advice }) => (
          <li key={reason} class="card">
            <p>
              <strong>{title}:</strong> {reason}
            </p>
            <p class="quiet">
              To do: <CommandText text={advice} />
            </p>
          </li>
        ))}
      </ul>
      {moreButton}
    </Section>
  )
}
