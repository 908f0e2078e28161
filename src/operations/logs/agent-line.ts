import { printable } from '../../lib/terminal/printable.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import { createProgramLineFormatter } from './program-line.ts'

const LEVEL_STYLES: Record<string, Style> = {
  debug: 'dim',
  info: 'cyan',
  warn: 'yellow',
  error: 'red',
}

const parseObject = (text: string): Record<string, unknown> | undefined => {
  if (!text.startsWith('{')) return undefined
  try {
    return JSON.parse(text)
  } catch {
    // A line that only looks like JSON is printed unchanged.
    return undefined
  }
}

/** Renders a line of the agent's structured log, `{"level","time","msg",...}`, as text. */
export const renderAgentLine = (
  text: string,
  { paint, colours }: Pick<Screen, 'paint' | 'colours'>,
): string => {
  const parsed = parseObject(text)
  if (typeof parsed?.['msg'] !== 'string') return createProgramLineFormatter(colours)(text)
  const { level, time: _, msg, ...fields } = parsed
  // Omit fields that only repeat part of the message.
  const addsInformation = (value: unknown): boolean =>
    typeof value !== 'string' || value.length < 3 || !msg.includes(value)
  const extraFields = Object.entries(fields).filter(([, value]) => addsInformation(value))
  const rendered = extraFields.map(([key, value]) => {
    const plain = typeof value === 'string' && /^[^\s"]+$/.test(value)
    return paint('dim', printable(`${key}=${plain ? value : JSON.stringify(value)}`))
  })
  const levelName = String(level ?? '')
  return [
    paint(LEVEL_STYLES[levelName], printable(levelName).padEnd(5)),
    printable(msg),
    ...rendered,
  ].join(' ')
}
