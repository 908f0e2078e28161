// The one way to replace a node: set the old one aside as a backup, start the new one under its
// name, and remove the backup once that works. The engine shows each step, so the undo needs no
// memory, and `recover-node.ts` continues after a command that was killed.
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { withRemovalHint } from '../run-node/explain-failure.ts'
import { withAnnouncement } from './announce-replacement.ts'
import { backUpNode, discardNode, restoreNode, stopNode } from './backup-node.ts'
import type { NodeSession } from './session.ts'
import { removeBackups, type Successor, takeOver } from './take-over.ts'

type NodeReplacement = Omit<Successor, 'id'> & {
  /** Undefined for the first node of this name. */
  oldId: string | undefined
  /** Creates and starts the new node, and resolves to its id. */
  start(): Promise<string>
  /** A further check of the new node, while the old one can still be restored. */
  confirm?(id: string): Promise<void>
}

/** Must run inside `withRecoveredNode`. If it rejects, the old node runs again. */
export const replaceNode = (
  replacement: NodeReplacement,
  session: NodeSession,
): Promise<{ id: string; address: string }> =>
  withAnnouncement(replacement, session, () => replaceOrUndo(replacement, session))

const replaceOrUndo = async (
  { oldId, start, confirm, ...successor }: NodeReplacement,
  session: NodeSession,
): Promise<{ id: string; address: string }> => {
  const { docker } = session
  const backupIds = oldId === undefined ? [] : [oldId]
  let id: string | undefined
  try {
    if (oldId !== undefined) {
      await stopNode(docker, oldId)
      await backUpNode(docker, oldId, successor.name)
    }
    id = await start()
    const address = await takeOver({ ...successor, id }, backupIds, session)
    await confirm?.(id)
    await removeBackups(backupIds, session)
    return { id, address }
  } catch (error) {
    const isRemoved = (await undo(successor.name, { oldId, id }, session)) && id !== undefined
    throw isRemoved && error instanceof CommandError ? withRemovalHint(error) : error
  }
}

/** Resolves to whether it has worked. Never rejects, so that the command fails with the cause. */
const undo = async (
  name: string,
  { oldId, id }: Record<'oldId' | 'id', string | undefined>,
  { docker, err, progress }: NodeSession,
): Promise<boolean> => {
  progress.done()
  try {
    if (oldId !== undefined) {
      err.line(`undoing the changes to node ${name}`)
      const runs = await restoreNode(docker, oldId, name)
      err.line(`the old node ${runs ? 'is running again' : 'is back, and stays stopped'}: ${name}`)
    } else if (id !== undefined) {
      await ignoreNotFound(discardNode(docker, id))
    }
    return true
  } catch (error) {
    const cause = printable(describeError(error))
    err.line(`could not undo the changes to node ${name}: ${cause}; run this command again`)
    return false
  }
}
