import { SerfnodeError } from '../../lib/errors.ts'
import { sanitize } from './sanitize.ts'

/** A configuration error and its location. `file` is `environment` for environment variables. */
export type ConfigProblem = { file: string; line?: number; column?: number; message: string }

const MAX_SHOWN = 10
const MAX_COLLECTED = 1000

/**
 * Invalid configuration: code `config`, never retryable. `problems` holds the first ten, and the
 * message has a line for each: `file:line:column: what was found, what was expected`.
 */
export class ConfigError extends SerfnodeError<'config'> {
  readonly problems: readonly ConfigProblem[]

  constructor(problems: readonly ConfigProblem[]) {
    const shown = [...problems].sort(byLocation).slice(0, MAX_SHOWN)
    const rest = problems.length - shown.length
    const lines = shown.map(formatProblem)
    if (rest > 0)
      lines.push(`and ${rest}${problems.length >= MAX_COLLECTED ? ' or more' : ''} others`)
    super('config', lines.join('\n'), { facts: { problems: shown } })
    this.problems = shown
  }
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
