import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { OperationContext } from '../context.ts'
import { formatError } from '../format-error.ts'
import type { MachineFacts } from './machines/machine-facts.ts'

type NamedMachine = { facts: Pick<MachineFacts, 'at' | 'hostname'> }

const nameMachine = ({ facts }: NamedMachine): string => `${facts.hostname} (${facts.at})`

/** The heading above the progress of one of several machines. */
export const announceMachine = (
  machine: NamedMachine,
  all: readonly NamedMachine[],
  { err }: Pick<OperationContext, 'err'>,
): void =>
  err.print(
    err.paint('bold', `[${all.indexOf(machine) + 1}/${all.length}] ${nameMachine(machine)}`),
  )

/**
 * Adds the machines that are not `done`. A failure does not keep the others out, but the command then
 * ends with an error that says which are hosts.
 */
export const addInTurn = async <Machine extends NamedMachine>(
  { all, done = [] }: { all: readonly Machine[]; done?: readonly Machine[] },
  add: (machine: Machine) => Promise<void>,
  context: Pick<OperationContext, 'err' | 'signal' | 'engine'>,
): Promise<void> => {
  const { err, signal } = context
  const added = [...done]
  const listPending = (): Machine[] => all.filter((machine) => !added.includes(machine))
  for (const machine of listPending()) {
    if (all.length === 1) return add(machine)
    announceMachine(machine, all, context)
    try {
      await add(machine)
      added.push(machine)
    } catch (error) {
      if (signal.aborted) break
      for (const line of formatError(error, err, commandPrefix(context))) err.print(line)
    }
  }
  if (added.length === all.length) return
  const hint = [
    `hosts now: ${added.map(nameMachine).join(', ') || 'none of them'}`,
    `not finished: ${listPending().map(nameMachine).join(', ')}`,
    'to continue, repeat this command',
  ].join('\n')
  // An interrupted command prints no error.
  if (signal.aborted) err.print(hint)
  throw new CommandError('failed', `added ${added.length} of ${all.length} machines`, { hint })
}
