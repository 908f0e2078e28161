// Advice as data. A sentence states what is the case, and the commands that help are in steps beside
// it, so that whoever prints them can send them to the right cluster. The browser imports this file,
// so it depends on nothing.

/** Never built from a log, because the dashboard offers `command` for copying. */
export type NextStep = {
  /** What to do, or what the command is for: `if h1 is gone for good`. */
  text: string
  /** A whole line, as for the default engine: `serfnode host rm h1`. */
  command?: string | undefined
  /** The command is for one machine, which `text` names, and not for the cluster. */
  is_local?: boolean | undefined
  /** What the step gives up: `loses what was written after 12:00`. */
  warning?: string | undefined
}

/** A sentence with its advice. */
export type Advice = { text: string; steps?: readonly NextStep[] | undefined }

const PROGRAM = 'serfnode'

/** `prefix` is the program with the flag that chooses the cluster: `serfnode -c shop`. */
export const aimCommand = ({ command, is_local }: NextStep, prefix: string): string | undefined =>
  !is_local && command?.startsWith(`${PROGRAM} `) ? prefix + command.slice(PROGRAM.length) : command

/** The command comes last, so that it can be copied up to the end of the line. */
export const formatStep = (step: NextStep, prefix = PROGRAM): string => {
  const command = aimCommand(step, prefix)
  return `${step.text}${step.warning ? ` (${step.warning})` : ''}${command ? `: ${command}` : ''}`
}

export const formatSteps = (steps: readonly NextStep[], prefix?: string): string =>
  steps.map((step) => formatStep(step, prefix)).join('; ')

/** On one line, unless the text ends its own: `h1 is away; if it is gone for good: serfnode host rm h1`. */
export const formatAdvice = ({ text, steps = [] }: Advice, prefix?: string): string =>
  steps.length > 0 ? `${text}${text.endsWith('\n') ? '' : '; '}${formatSteps(steps, prefix)}` : text

/** The same for an object of the API that has a `reason`, such as a service's `trouble`. */
export const formatReason = (
  { reason, steps }: { reason: string; steps?: Advice['steps'] },
  prefix?: string,
): string => formatAdvice({ text: reason, steps }, prefix)

type Advised = { steps?: readonly NextStep[] | undefined; advice?: string | undefined }

/** One line for each step. A stored alert may have only `advice`. */
export const listStepLines = ({ steps, advice }: Advised, prefix?: string): string[] =>
  steps?.map((step) => formatStep(step, prefix)) ?? (advice ? [advice] : [])

/** Adds `advice`, which users' webhooks read. */
export const withAdvice = <Subject extends Advised>(subject: Subject): Subject =>
  subject.steps?.length ? { ...subject, advice: listStepLines(subject).join('; ') } : subject

/** Sentences that share one list of steps. Those that the steps are for come last. */
export type Warnings = { warnings: readonly string[]; steps?: Advice['steps'] }

export const toWarnings = (
  all: readonly (string | Advice)[],
): Warnings & { warnings: string[] } => {
  const sorted = all
    .map((each): Advice => (typeof each === 'string' ? { text: each } : each))
    .sort((a, b) => Number(Boolean(a.steps)) - Number(Boolean(b.steps)))
  const texts = sorted.map(({ text }) => text)
  const steps = sorted.flatMap((each) => each.steps ?? [])
  return { warnings: [...new Set(texts)], ...(steps.length > 0 && { steps }) }
}

/** One text for each warning. The steps follow the last. */
export const listWarnings = ({ warnings, steps }: Warnings, prefix?: string): string[] =>
  warnings.map((text, index) =>
    index === warnings.length - 1 ? formatAdvice({ text, steps }, prefix) : text,
  )
