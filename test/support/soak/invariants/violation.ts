/** By the name of an invariant: a sentence for each way in which it is broken. */
export type Findings = Record<string, readonly string[]>

const MAX_SHOWN = 8

export class Violation extends Error {
  readonly invariant: string

  constructor(invariant: string, problems: readonly string[]) {
    const more = problems.length > MAX_SHOWN ? [`and ${problems.length - MAX_SHOWN} more`] : []
    super([...problems.slice(0, MAX_SHOWN), ...more].join('; '))
    this.invariant = invariant
  }
}

/** Throws a `Violation` for the first invariant that is broken. */
export const assertHolds = (findings: Findings): void => {
  for (const [invariant, problems] of Object.entries(findings)) {
    if (problems.length > 0) throw new Violation(invariant, problems)
  }
}

/** The time of day in UTC, as the saved logs have it. */
export const formatTime = (unixMs: number): string => new Date(unixMs).toISOString().slice(11, 23)

export const findRepeated = (values: readonly string[]): string[] => {
  const seen = new Set<string>()
  return [...new Set(values.filter((value) => seen.size === seen.add(value).size))]
}
