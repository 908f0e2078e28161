import { CommandError } from '../../lib/command-error.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import type { ExitOptions } from './exit-policy.ts'

export type AttachOptions = {
  attach?: string[]
  noAttach?: string[]
  attachDependencies?: boolean
}

/** `printed`: whose logs are shown. `watched`: whose exits end an attached `up`. */
export const selectAttached = (
  project: ComposeProject,
  selected: readonly string[],
  options: AttachOptions & ExitOptions & { services: readonly string[] },
): { printed: string[]; watched: string[] } => {
  const { services, attach = [], noAttach = [], attachDependencies, exitCodeFrom } = options
  const exitService = exitCodeFrom === undefined ? [] : [exitCodeFrom]
  const missing = [...attach, ...exitService].find((name) => !selected.includes(name))
  if (missing !== undefined) {
    throw new CommandError('usage', `${missing} is not among the services of this up`, {
      hint: `they are: ${selected.join(', ')}`,
    })
  }
  const byDefault = (services.length > 0 && !attachDependencies ? services : selected).filter(
    (name) => project.services[name]?.attach !== false,
  )
  const printed = (attach.length > 0 ? attach : byDefault).filter(
    (name) => !noAttach.includes(name),
  )
  const watched = [services, printed, selected].find((names) => names.length > 0) ?? []
  return { printed, watched: [...new Set([...watched, ...exitService])] }
}

/** As in Compose, a container that exits stays exited unless the file says otherwise. */
export const withoutDefaultRestarts = <Project extends ComposeProject>(
  project: Project,
): Project => ({
  ...project,
  services: Object.fromEntries(
    Object.entries(project.services).map(([name, service]) => [
      name,
      { restart: 'no', ...service },
    ]),
  ),
})
