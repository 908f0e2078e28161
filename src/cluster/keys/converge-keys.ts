import type { KeyCommands } from './key-commands.ts'

export type ConvergeKeysOptions = {
  /** The newest epoch of the own serf. */
  target: number
  /** All epochs of the own serf. */
  known: readonly number[]
  isAnybodyAbsent(): boolean
}

/**
 * Brings all members to the newest key that any of them holds, of the epoch `target` or a later one,
 * and takes the older keys away unless somebody is absent who may know nothing newer. Whatever was
 * done before is done again without harm, so that it does not matter where the last try ended.
 * Resolves to the older epochs that are still held.
 */
export const convergeKeys = async (
  commands: KeyCommands,
  { target, known, isAnybodyAbsent }: ConvergeKeysOptions,
): Promise<number[]> => {
  const { members, held } = await commands.list([...known, target])
  const newest = Math.max(target, ...held.keys())
  const older = [...held.keys()].filter((epoch) => epoch < newest)
  if (older.length === 0 && held.get(newest) === members) return []
  await commands.install(newest)
  await commands.use(newest)
  // Asked only now: the steps before take seconds when somebody has just gone.
  if (isAnybodyAbsent()) return older
  for (const epoch of older) await commands.remove(epoch)
  return []
}
