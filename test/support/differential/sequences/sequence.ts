/** What a step has done, by field: `exit`, `stdout`, `stderr`, `volumes`, or a container such as `web-1`. */
export type Outcome = Readonly<Record<string, string | undefined>>

export type Step = {
  /** A shell line, in which `compose` is the tool under test. */
  line: string
  /** Another shell line, which is run once the first has printed `@out`. */
  during?: string
  /** `row` is the first cell of the row of docs/reference/compose-differences.md that explains it. */
  differs?: { row: string; serfnode: Outcome }
}

/** Each step begins with what the one before has left. */
export type Sequence = {
  /** Also the name of the project. */
  name: string
  title: string
  /** By path. An object is written as JSON, which is also YAML. */
  files: Readonly<Record<string, string | object>>
  steps: readonly (string | Step)[]
}

export const listSteps = ({ steps }: Sequence): Step[] =>
  steps.map((step) => (typeof step === 'string' ? { line: step } : step))

/** Also reports a known difference that no longer exists. */
export const compareOutcomes = (step: Step, compose: Outcome, serfnode: Outcome): string[] => {
  const known = step.differs?.serfnode ?? {}
  return Object.keys({ ...compose, ...serfnode, ...known }).flatMap((field) => {
    const [theirs = 'none', ours = 'none'] = [compose[field], serfnode[field]]
    const seen = `${field}: Compose has ${theirs}; Serfnode has ${ours}`
    if (!Object.hasOwn(known, field)) return ours === theirs ? [] : seen
    const expected = known[field] ?? 'none'
    return ours === expected && ours !== theirs ? [] : `${seen}; known to differ as ${expected}`
  })
}
