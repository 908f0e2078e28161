// Sends a stage into the folder `next` of its standby volume, which shares unchanged files with the copy before.
import { embedScript } from '../../../lib/embed-script.ts'
import { notesPath, transfer, volumePath, type Workspace } from './workspace.ts'

type StageTransfer = {
  volume: string
  stage: string
  standby: string
  /** The times of the new copy, and of the one before. */
  takenAt: number
  previous: number | undefined
}

const COUNT_INODES = embedScript('./count-inodes.sh', import.meta.url)
export const REMOVE_LINKED_FILES = embedScript('./remove-linked-files.sh', import.meta.url)

export const sendStage = async (
  source: Workspace,
  target: Workspace,
  { volume, stage, standby, takenAt, previous }: StageTransfer,
  onBytes: (count: number) => void,
): Promise<void> => {
  const [from, next] = [volumePath(stage), `${volumePath(standby)}/next`]
  const old = previous ? `${volumePath(standby)}/${previous}` : undefined
  const send = (options: string[]) =>
    transfer(source, target, ['last', from, next, ...options], onBytes)
  const changes = await source.run('note', volumePath(volume), from, notesPath(stage), `${takenAt}`)
  for (const options of planTransfers(old, changes, notesPath(stage))) await send(options)
  if (!old || changes === 'none') return
  // Two equal files that were one file in the copy before have become one again.
  const inodes = await target.runShell(COUNT_INODES, next, '2')
  if (!inodes || inodes === (await source.runShell(COUNT_INODES, from, '0'))) return
  await target.runShell(REMOVE_LINKED_FILES, next)
  await send(['--checksum', `--copy-dest=${old}`])
}

/**
 * The options of each run of rsync that fills the next copy. `previous` is the folder of the last one,
 * and `changes` is what the step `note` has printed.
 */
export const planTransfers = (
  previous: string | undefined,
  changes: string,
  notes: string,
): string[][] => {
  if (!previous) return [['--ignore-times', '--inplace']]
  const link = `--link-dest=${previous}`
  const byContent = ['--checksum', link]
  // Without the option, rsync would replace a file just sent by an old one of equal size and time.
  const theRest = ['--ignore-existing', link]
  if (changes === 'none') return [theRest]
  if (changes === 'some')
    return [[...byContent, '--from0', `--files-from=${notes}/unsent`], theRest]
  return [byContent]
}
