import { SerfnodeError } from '../../lib/errors.ts'
import { formatAdvice, type NextStep } from '../../lib/steps.ts'
import { sanitize } from './sanitize.ts'

/** A configuration error and its location. `file` is `environment` for environment variables. */
export type ConfigProblem = {
  file: string
  line?: number
  column?: number
  message: string
  steps?: readonly NextStep[] | undefined
}

const MAX_SHOWN = 10
const MAX_COLLECTED = 1000

/**
 * Invalid configuration: code `config`, never retryable. `problems` holds the first ten, and the
 * message has a line for each: `file:line:column: what was found, what was expected`.
 */
export class ConfigError extends SerfnodeError<'config'> {
  readonly problems: readonly ConfigProblem[]
  readonly #count: number

  constructor(problems: readonly ConfigProblem[]) {
    const shown = [...problems].sort(byLocation).slice(0, MAX_SHOWN)
    super('config', formatProblems(shown, problems.length), { facts: { problems: shown } })
    this.problems = shown
    this.#count = problems.length
  }

  /** The message, with the commands of its steps for the cluster that `commandPrefix` chooses. */
  format(commandPrefix?: string): string {
    return formatProblems(this.problems, this.#count, commandPrefix)
  }
}

const formatProblems = (
  shown: readonly ConfigProblem[],
  count: number,
  prefix?: string,
): string => {
  const lines = shown.map((it) =>
    formatAdvice({ text: formatProblem(it), steps: it.steps }, prefix),
  )
  const rest = count - shown.length
  if (rest > 0) lines.push(`and ${rest}${count >= MAX_COLLECTED ? ' or more' : ''} others`)
  return lines.join('\n')
}

/**
 * Formats a problem so that editors can jump to it: `serfnode.yml:3:14: serfnode.role: found ...`.
 */
export const formatProblem = ({ file, line, column, message }: ConfigProblem): string =>
  [file, line, column, ` ${message}`].filter((part) => part !== undefined).join(':')

/** Collects problems and warnings, so that one run reports all of them. */
export type Diagnostics = {
  problem: (problem: ConfigProblem) => void
  warning: (problem: ConfigProblem) => void
  warnings: () => string[]
  hasProblems: () => boolean
  /** @throws ConfigError if any problem was reported. */
  throwIfAny: () => void
}

export const createDiagnostics = (): Diagnostics => {
  const problems: ConfigProblem[] = []
  const warnings: ConfigProblem[] = []
  const collect = (list: ConfigProblem[], problem: ConfigProblem) => {
    if (list.length >= MAX_COLLECTED) return
    list.push({ ...problem, file: sanitize(problem.file), message: sanitize(problem.message) })
  }
  return {
    problem: (problem) => collect(problems, problem),
    warning: (problem) => collect(warnings, problem),
    warnings: () => [...new Set([...warnings].sort(byLocation).map(formatProblem))],
    hasProblems: () => problems.length > 0,
    throwIfAny: () => {
      if (problems.length > 0) throw new ConfigError(problems)
    },
  }
}

const byLocation = (a: ConfigProblem, b: ConfigProblem): number =>
  a.file === b.file
    ? (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0)
    : Number(b.file === 'environment') - Number(a.file === 'environment')
