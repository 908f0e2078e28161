import { useRef, useState } from 'preact/hooks'
import { splitCommands } from '../commands.ts'

const FEEDBACK_MS = 2_000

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
      segment.isCommand ? <Command text={segment.text} /> : segment.text,
    )}
    <LossWarnings text={text} />
  </>
)
