import { FIRST, inOrder } from './order.ts'

/** A hook outside of any `describe` would be one for all files of the process. */
const HOOK_FOR_ALL = /^(before|after)(Each)?\(/m

const folderOf = (file: string): string => file.split('/').slice(0, 2).join('/')

/**
 * Which quick files share a process: those of one folder of `test/`. Starting a process and loading the
 * sources takes longer than most files do. The groups that will take longest come first.
 */
export const inGroups = (
  files: readonly string[],
  textOf: (file: string) => string,
): string[][] => {
  const long = inOrder(files.filter((file) => FIRST.includes(file)))
  const groups = new Map<string, string[]>()
  for (const file of files.filter((each) => !long.includes(each))) {
    const key = HOOK_FOR_ALL.test(textOf(file)) ? file : folderOf(file)
    groups.set(key, [...(groups.get(key) ?? []), file])
  }
  const largestFirst = [...groups.values()].sort((a, b) => b.length - a.length)
  return [...long.map((file) => [file]), ...largestFirst]
}
