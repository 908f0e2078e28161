/** A subcommand of `npm run lab`. */
export type LabCommand = {
  name: string
  /** The syntax of its arguments. */
  usage: string
  about: string
  /** Returns the exit code. */
  run(lab: string, args: string[]): Promise<number>
}

/** Parses `h1,h2`. */
export const parseHostList = (text: string | undefined): string[] =>
  (text ?? '').split(',').filter(Boolean)

/** Returns the arguments, or throws if there are not exactly `count`. */
export const expectArgs = (count: number, args: readonly string[]): string[] => {
  if (args.length < count) throw new TypeError('an argument is missing')
  if (args.length > count) throw new TypeError(`one argument too many: ${args[count]}`)
  return [...args]
}
