import type { ActionOutcome } from '../protocol.ts'
import { StatusIcon } from './components.tsx'
import { postJson } from './requests.ts'

/** Stays at the top of the window, on each page. */
export const Outcomes = ({ outcomes = [] }: { outcomes: readonly ActionOutcome[] | undefined }) => (
  <section class="outcomes" aria-label="Actions" aria-live="polite">
    {outcomes.map(({ id, title, level, text }) => (
      <div key={id} class={`card ${level}`} role={level === 'down' ? 'alert' : undefined}>
        <p>
          <StatusIcon level={level} />
          <strong>
            {title}
            {level === 'down' && ' has failed'}:
          </strong>{' '}
          {text}
        </p>
        {level !== 'busy' && (
          // A lost connection is reported in the summary.
          <button type="button" onClick={() => postJson('/dismiss', { id }).catch(() => {})}>
            Dismiss
          </button>
        )}
      </div>
    ))}
  </section>
)
