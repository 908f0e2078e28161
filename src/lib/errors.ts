import { type Advice, formatAdvice, type NextStep } from './steps.ts'

/**
 * The base of every error that we throw on purpose. `message` names the operation and its object
 * (`start child web: image not found`). `code` is from a closed set per layer. `retryable` says whether
 * the same call may succeed later without intervention. `facts` are structured details for logs and hints.
 * `steps` are advice that is printed after the message, on the same line.
 */
export abstract class SerfnodeError<Code extends string = string> extends Error {
  readonly code: Code
  readonly retryable: boolean
  readonly facts: Readonly<Record<string, unknown>>
  readonly steps: readonly NextStep[]

  constructor(
    code: Code,
    message: string,
    options: {
      cause?: unknown
      retryable?: boolean
      facts?: Record<string, unknown>
      steps?: readonly NextStep[] | undefined
    } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.name = new.target.name
    this.code = code
    this.retryable = options.retryable ?? false
    this.facts = options.facts ?? {}
    this.steps = options.steps ?? []
  }
}

export const isRetryable = (error: unknown): boolean =>
  error instanceof SerfnodeError && error.retryable

/** The error and its causes in one line, outermost first: `join 10.0.0.5: connect: connection refused`. */
export const describeError = (error: unknown, commandPrefix?: string): string =>
  formatAdvice(toAdvice(error), commandPrefix)

/** Like `describeError`, with the steps apart from the sentence. */
export const toAdvice = (error: unknown): Advice & { steps: readonly NextStep[] } => {
  const parts: string[] = []
  let steps: readonly NextStep[] = []
  for (let current: unknown = error; current !== undefined && parts.length < 6; ) {
    const text = current instanceof Error ? current.message || current.name : String(current)
    if (!parts.some((part) => part.includes(text))) parts.push(text)
    if (current instanceof SerfnodeError && steps.length === 0) steps = current.steps
    current = current instanceof Error ? current.cause : undefined
  }
  return { text: parts.join(': '), steps }
}
