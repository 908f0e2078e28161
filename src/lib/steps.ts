// What to do about a problem. The browser imports this file, so it depends on nothing.

/** Never built from a log, because the dashboard offers `command` for copying. */
export type NextStep = {
  /** What to do, or what the command is for: `if h1 is gone for good`. */
  text: string
  command?: string | undefined
  /** What the step gives up: `loses what was written after 12:00`. */
  warning?: string | undefined
}

/** The command comes last, so that it can be copied up to the end of the line. */
export const formatStep = ({ text, command, warning }: NextStep): string =>
  `${text}${warning ? ` (${warning})` : ''}${command ? `: ${command}` : ''}`

type Advised = { steps?: readonly NextStep[] | undefined; advice?: string | undefined }

/** One line for each step. An older node sends only `advice`. */
export const listStepLines = ({ steps, advice }: Advised): string[] =>
  steps?.map(formatStep) ?? (advice ? [advice] : [])

/** Adds `advice`, which older commands and users' webhooks read. */
export const withAdvice = <Subject extends Advised>(subject: Subject): Subject =>
  subject.steps?.length ? { ...subject, advice: listStepLines(subject).join('; ') } : subject
