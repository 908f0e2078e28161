import type { KeyCommands } from './key-commands.ts'

type ConvergeKeysOptions = {
  /** The newest key epoch of the local Serf. */
  target: number
  /** All key epochs of the local Serf. */
  known: readonly number[]
  isAnybodyAbsent(): boolean
}

/**
 * Moves all members to the newest key that any of them holds, at least that of `target`. Then
 * removes the older keys, unless an absent member may still need them. Every step is idempotent, so
 * an interrupted run can simply be repeated. Returns the older key epochs that remain.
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
  // Checked only now, because the steps above take seconds if a member has just disappeared.
  if (isAnybodyAbsent()) return older
  for (const epoch of older) await commands.remove(epoch)
  return []
}
