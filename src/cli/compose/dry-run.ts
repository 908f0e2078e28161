import type { Option } from 'commander'
import { type ResourceChange, recordPlannedChange } from '../../lib/terminal/resource-change.ts'
import { type CommandContext, option } from '../command.ts'

export const dryRunOption = (): Option => option('--dry-run', 'only show what would change')

export const printPlannedChanges = (
  changes: readonly ResourceChange[],
  { out, err }: CommandContext,
): void => {
  if (changes.length === 0) out.line('nothing would change')
  for (const change of changes) {
    out.line(`would ${change.action} ${change.kind.toLowerCase()} ${change.name}`)
    recordPlannedChange(err, change)
  }
}
