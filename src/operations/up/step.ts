import type { ResourceChange } from '../../lib/terminal/resource-change.ts'
import type { OperationContext } from '../context.ts'

/** Reads as `VERB NAME` and then `rest`. */
export type Change = {
  verb: string
  name: string
  rest?: string
  /** For `--progress json`. */
  event?: ResourceChange
}

/** A step leaves in `state` what later ones need. */
export type Step<State> = {
  name: string
  /** Changes nothing outside `state`, where it may leave a stand-in for its result. */
  describe?(state: State): readonly Change[] | Promise<readonly Change[]>
  /** Resolves to its lines of the summary. */
  run(state: State, context: OperationContext): Promise<readonly string[] | undefined>
}

export const describeSteps = async <State>(
  steps: readonly Step<State>[],
  state: State,
): Promise<Change[]> => {
  const changes: Change[] = []
  for (const step of steps) changes.push(...((await step.describe?.(state)) ?? []))
  return changes
}

/** Takes the steps off the list as it runs them. With `until`, it stops before the step of that name. */
export const runSteps = async <State>(
  { steps, state }: { steps: Step<State>[]; state: State },
  context: OperationContext,
  until?: string,
): Promise<void> => {
  for (let step = steps[0]; step && step.name !== until; step = steps[0]) {
    steps.shift()
    const lines = (await step.run(state, context)) ?? []
    if (!context.err.hidesProgress) for (const line of lines) context.err.line(line)
  }
}

export const formatChange = ({ verb, name, rest = '' }: Change): string => `${verb} ${name}${rest}`

/** Changes that differ only in the name become one. */
export const mergeChanges = (changes: readonly Change[]): Change[] => {
  const merged = new Map<string, Change>()
  for (const { verb, name, rest = '' } of changes) {
    const earlier = merged.get(verb + rest)?.name
    merged.set(verb + rest, { verb, name: earlier ? `${earlier}, ${name}` : name, rest })
  }
  return [...merged.values()]
}
