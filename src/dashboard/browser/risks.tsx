import { useContext } from 'preact/hooks'
import type { DashboardRisks } from '../protocol.ts'
import { CommandPrefix, Steps } from './command-text.tsx'
import { Section, useShowMore } from './components.tsx'

export const Risks = ({
  headline,
  causes,
  afterLoss = 'serfnode',
}: DashboardRisks & { afterLoss?: string | undefined }) => {
  const prefix = useContext(CommandPrefix)
  const [shown, moreButton] = useShowMore(causes, 3)
  return (
    <Section title="If a host dies">
      <ul class="parts">
        <li class="quiet">{headline.replace(/^./, (letter) => letter.toUpperCase())}.</li>
        {shown.map(({ title, reason, steps, isAfterLoss }) => (
          <li key={reason} class="card">
            <p>
              <strong>{title}:</strong> {reason}
            </p>
            <CommandPrefix.Provider value={isAfterLoss ? afterLoss : prefix}>
              <Steps steps={steps} />
            </CommandPrefix.Provider>
          </li>
        ))}
      </ul>
      {moreButton}
    </Section>
  )
}
