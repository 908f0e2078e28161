import { createContext } from 'preact'
import { useContext, useRef, useState } from 'preact/hooks'
import { aimCommand, formatSteps, type NextStep } from '../../lib/steps.ts'
import { describeLoss, isPlainCommand } from '../commands.ts'
import { StatusIcon } from './components.tsx'

const FEEDBACK_MS = 2_000

export const CommandPrefix = createContext('serfnode')

const Command = ({ text }: { text: string }) => {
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

/** One step, with a command that can be copied and with what it gives up. */
const Step = ({ step }: { step: NextStep }) => {
  const { text, command, warning = command && describeLoss(command) } = step
  const aimed = aimCommand(step, useContext(CommandPrefix))
  return (
    <>
      <p>
        {text}
        {command && ':'}
      </p>
      {aimed && (isPlainCommand(step.command ?? '') ? <Command text={aimed} /> : <p>{aimed}</p>)}
      {warning && (
        <strong class="loss">
          <StatusIcon level="warn" />
          {warning}
        </strong>
      )}
    </>
  )
}

export const Steps = ({ steps = [] }: { steps: readonly NextStep[] | undefined }) =>
  steps.length > 0 && (
    <ul class="steps" aria-label="To do">
      {steps.map((step) => (
        <li key={step.command ?? step.text}>
          <Step step={step} />
        </li>
      ))}
    </ul>
  )

/** The advice of a past moment may no longer be right, so it is not offered for copying. */
export const PastSteps = ({ steps }: { steps: readonly NextStep[] }) => (
  <>; {formatSteps(steps, useContext(CommandPrefix))}</>
)
