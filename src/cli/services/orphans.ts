import type { ComposeProject } from '../../spec/compose/project.ts'
import type { CommandContext } from '../command.ts'
import { confirm } from '../input/confirm.ts'
import { type ProjectOptions, requireProject } from './project-options.ts'

type Options = ProjectOptions & {
  removeOrphans: boolean | undefined
  remove(names: string[]): Promise<unknown>
}

/** Removes services that run and are in no profile of the file, if the user agrees. Asks once about each. */
export const createOrphanRemover = (
  project: ComposeProject,
  options: Options,
  context: CommandContext,
) => {
  const known = new Set(Object.keys(project.services))
  return async (running: readonly { project: string; name: string }[]): Promise<void> => {
    const others = new Set(
      running
        .filter((one) => one.project === project.name && !known.has(one.name))
        .map(({ name }) => name),
    )
    if (others.size === 0) return
    for (const name of others) known.add(name)
    const { services } = await requireProject({ ...options, profile: ['*'] }, context, 'up')
    const orphans = [...others].filter((name) => !Object.hasOwn(services, name))
    if (orphans.length === 0) return
    const which = orphans.join(', ')
    if (
      options.removeOrphans ||
      (await confirm(`${which}: no longer in the file. Remove?`, context))
    )
      await options.remove(orphans)
    else
      context.err.line(
        `still here, though no longer in the file: ${which}; to remove: --remove-orphans`,
      )
  }
}
