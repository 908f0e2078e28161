// An export that would lack data fails, unless the user has named each omission.
import { CommandError } from '../../../lib/command-error.ts'
import { shellQuote } from '../../../lib/strings.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { UnsavedData } from '../../../spec/service/volume-sets.ts'
import type { OperationContext } from '../../context.ts'

export type ExportRequest = { name: string; output?: string; on?: string; without?: string[] }

export const requireOmissions = (
  unsaved: readonly UnsavedData[],
  { name, output, without = [] }: ExportRequest,
  { err }: Pick<OperationContext, 'err'>,
): void => {
  const names = [...new Set(unsaved.map((each) => each.name))]
  for (const idle of without.filter((each) => !names.includes(each)))
    warn(err, `--without ${idle} names nothing that the archive lacks`)
  const unnamed = unsaved.filter((each) => !without.includes(each.name))
  if (unnamed.length === 0) return
  const words = [
    name,
    ...(output ? ['-o', output] : []),
    ...names.flatMap((each) => ['--without', each]),
  ]
  const lines = unnamed.map(({ service, what }) => `\n  ${service}: ${what}`)
  const command = `serfnode volume export ${words.map(shellQuote).join(' ')}`
  throw new CommandError('conflict', `the archive would lack data:${lines.join('')}`, {
    hint: [{ text: 'save that with x-serfnode.backup, or export the rest', command }],
  })
}
