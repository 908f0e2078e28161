// Decides where the command reference explains an option that several commands have.

/** An option as a page shows it. Two are the same option only if `row` is the same. */
export type OptionRow = { flag: string; row: readonly [flags: string, meaning: string] }

/** A section that explains these options. */
export type OptionSource = { link: string; options: readonly OptionRow[] }

type OptionPlan = {
  /** The links to the sets of which the command has every option. */
  sets: string[]
  /** The options that an earlier command explains. */
  borrowed: OptionSource[]
  own: readonly OptionRow[]
}

/** For fewer options, a reference is no shorter than their rows. */
const MIN_BORROWED = 3

export const planOptions = (
  options: readonly OptionRow[],
  sets: readonly OptionSource[],
  earlier: readonly OptionSource[],
): OptionPlan => {
  const taken = sets.filter((set) => set.options.every((option) => has(options, option)))
  const rest = options.filter((option) => !taken.some((set) => has(set.options, option)))
  return { sets: taken.map(({ link }) => link), ...borrow(rest, earlier) }
}

const borrow = (
  options: readonly OptionRow[],
  earlier: readonly OptionSource[],
): Omit<OptionPlan, 'sets'> => {
  const [best] = earlier
    .map((source) => ({ ...source, options: options.filter((each) => has(source.options, each)) }))
    .sort((a, b) => b.options.length - a.options.length)
  if (!best || best.options.length < MIN_BORROWED) return { borrowed: [], own: options }
  const { borrowed, own } = borrow(
    options.filter((option) => !has(best.options, option)),
    earlier,
  )
  return { borrowed: [best, ...borrowed], own }
}

const has = (options: readonly OptionRow[], { row }: OptionRow): boolean =>
  options.some((other) => other.row.join() === row.join())
