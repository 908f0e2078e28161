import { createContext } from 'preact'
import { useContext, useRef, useState } from 'preact/hooks'
import type { NextStep } from '../../lib/steps.ts'
import { isPlainCommand, splitCommands } from '../commands.ts'
import { formatTime, StatusIcon } from './components.tsx'

const FEEDBACK_MS = 2_000

export const CommandPrefix = createContext('serfnode')

const Command = ({ command }: { command: string }) => {
  const prefix = useContext(CommandPrefix)
  const text = command.replace(/^serfnode\b/, () => prefix)
  const [label, setLabel] = useState('Copy')
  const code = useRef<HTMLElement>(null)
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text)
      setLabel('Copied')
    } catch {
      // The browser denies access to the clipboard.
      if (code.current) getSelection()?.selectAllChildren(code.current)
      setLabel('Selected')
    }
    setTimeout(() => setLabel('Copy'), FEEDBACK_MS)
  }
  return (
    <span class="command">
      <code ref={code}>{text}</code>{' '}
      <button type="button" aria-label={`${label} ${text}`} aria-live="polite" onClick={copy}>
        {label}
      </button>
    </span>
  )
}

/** A warning for each command in `text` that loses data. */
export const LossWarnings = ({ text }: { text: string }) => (
  <>
    {[...new Set(splitCommands(text).flatMap(({ loss }) => loss ?? []))].map((loss) => (
      <strong key={loss} class="loss">
        {loss}
      </strong>
    ))}
  </>
)

/** Text whose commands can be copied. */
export const CommandText = ({ text = '' }: { text: string | undefined }) => (
  <>
    {splitCommands(text).map((segment) =>
      segment.isCommand ? <Command command={segment.text} /> : segment.text,
    )}
    <LossWarnings text={text} />
  </>
)

export const Steps = ({ steps }: { steps: readonly NextStep[] }) => (
  <ul class="steps" aria-label="To do">
    {steps.map(({ text, command, warning }) => (
      <li key={text}>
        <p>
          <CommandText text={text} />
          {command && ':'}
        </p>
        {command && (isPlainCommand(command) ? <Command command={command} /> : <p>{command}</p>)}
        {warning && (
          <strong class="loss">
            <StatusIcon level="warn" />
            {warning.replace(/\d{4}-\d\d-\d\dT[\d:]+Z/g, formatTime)}
          </strong>
        )}
      </li>
    ))}
  </ul>
)
