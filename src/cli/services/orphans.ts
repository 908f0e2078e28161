import type { ComposeProject } from '../../spec/compose/project.ts'
import type { CommandContext } from '../command.ts'
import { confirm } from '../input/confirm.ts'
import { type ProjectOptions, requireProject } from './project-options.ts'

type OrphanRemoverOptions = ProjectOptions & {
  removeOrphans: boolean | undefined
  remove(names: string[]): Promise<unknown>
}

/**
 * Removes running services that are in no profile of the file, if the user agrees. Asks once per
 * service.
 */
export const createOrphanRemover = (
  project: ComposeProject,
  options: OrphanRemoverOptions,
  context: CommandContext,
) => {
  const known = new Set(Object.keys(project.services))
  return async (running: readonly { project: string; name: string }[]): Promise<void> => {
    const unknown = new Set(
      running
        .filter((service) => service.project === project.name && !known.has(service.name))
        .map(({ name }) => name),
    )
    if (unknown.size === 0) return
    for (const name of unknown) known.add(name)
    const { services } = await requireProject({ ...options, profile: ['*'] }, context, 'up')
    const orphans = [...unknown].filter((name) => !Object.hasOwn(services, name))
    if (orphans.length === 0) return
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
