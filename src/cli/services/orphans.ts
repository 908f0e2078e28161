import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { CommandContext } from '../command.ts'
import { confirm } from '../input/confirm.ts'

type OrphanRemoverOptions = {
  removeOrphans: boolean | undefined
  remove(names: string[]): Promise<unknown>
}

/**
 * Removes running services that are in no profile of the file, if the user agrees. Asks once per
 * service.
 */
export const createOrphanRemover = (
  project: LoadedProject,
  options: OrphanRemoverOptions,
  context: CommandContext,
) => {
  const known = new Set([...Object.keys(project.services), ...project.source.disabledServices])
  return async (running: readonly { project: string; name: string }[]): Promise<void> => {
    const unknown = new Set(
      running
        .filter((service) => service.project === project.name && !known.has(service.name))
        .map(({ name }) => name),
    )
    if (unknown.size === 0) return
    for (const name of unknown) known.add(name)
    const orphans = [...unknown]
    const names = orphans.join(', ')
    if (
      options.removeOrphans ||
      (await confirm(`${names}: no longer in the file. Remove?`, context))
    )
      await options.remove(orphans)
    else
      context.err.line(
        `still running, but no longer in the file: ${names}; to remove: --remove-orphans`,
      )
  }
}
