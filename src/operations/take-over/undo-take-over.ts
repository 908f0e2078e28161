import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import type { OperationContext } from '../context.ts'
import { downProject } from '../down/down-project.ts'
import { unmarkVolumes } from './hand-over-volumes.ts'
import { type Journal, removeJournal } from './journal.ts'
import { restoreNetworks } from './restore-networks.ts'
import { bringBack } from './set-aside.ts'

/**
 * Gives the project back to Compose, also after Ctrl-C. Unlike with an `UndoLog`, a step that fails
 * ends it: Compose's containers must not start while a replica may still write to their volumes.
 */
export const undoTakeOver = async (
  project: string,
  journal: Journal,
  specs: Specs,
  interrupted: OperationContext,
): Promise<void> => {
  const context = { ...interrupted, signal: new AbortController().signal }
  const docker = await context.docker()
  for (const { id, name } of journal.containers) {
    // Then only our marker leads to its anonymous volumes.
    if (!(await inspectIfExists(docker, id)))
      throw new CommandError('not-found', `its container ${name} has been removed`)
  }
  const { deployed } = journal
  const selectAdded = (all: readonly string[]) => all.filter((name) => !deployed.includes(name))
  const select = deployed.length > 0 ? selectAdded : undefined
  await downProject({ name: project, select }, { services: [] }, context)
  await restoreNetworks(docker, journal)
  const progress = createProgress(context.err)
  const problems = await bringBack(journal, { ...context, docker, specs, progress })
  if (problems.length > 0) throw new CommandError('failed', problems.join('; '))
  await unmarkVolumes(docker, journal)
  await removeJournal(docker, project)
}
