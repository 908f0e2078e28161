/** A command of `npm run lab`, by hand. */
export type LabCommand = {
  name: string
  /** Its arguments. */
  usage: string
  about: string
  /** Gives the exit code. */
  run(lab: string, args: string[]): Promise<number>
}

/** Names as people write several: `h1,h2`. */
export const parseHostList = (text: string | undefined): string[] =>
  (text ?? '').split(',').filter(Boolean)

/** The arguments, when they are as many as the command takes. */
export const expectArgs = (count: number, args: readonly string[]): string[] => {
  if (args.length < count) throw new TypeError('an argument is missing')
  if (args.length > count) throw new TypeError(`one argument too many: ${args[count]}`)
  return [...args]
}
