import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { withDependencies } from '../../spec/compose/load/profiles.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'

type Project = ComposeProject & Partial<Pick<LoadedProject, 'source'>>

/** The named services, by default with their dependencies; all services if none is named. */
export const selectServices = (
  project: Project,
  names: readonly string[],
  options: { withDependencies?: boolean } = {},
): string[] => {
  const enabled = Object.keys(project.services)
  if (names.length === 0) return enabled
  assertServicesExist(project, names)
  return options.withDependencies === false
    ? enabled.filter((name) => names.includes(name))
    : withDependencies(project.services, names)
}

export const assertServicesExist = (project: Project, names: readonly string[]): void => {
  const unknown = names.find((name) => !Object.hasOwn(project.services, name))
  if (unknown === undefined) return
  const defined = [...Object.keys(project.services), ...(project.source?.disabledServices ?? [])]
  throw new CommandError('usage', `no service ${unknown} in project ${project.name}`, {
    hint: `its services: ${defined.join(', ')}`,
  })
}

/** For the services that a flag names, which would otherwise have no effect. */
export const assertSelected = (names: readonly string[], selected: readonly string[]): void => {
  const missing = names.find((name) => !selected.includes(name))
  if (missing === undefined) return
  throw new CommandError('usage', `${missing} is not among the services of this up`, {
    hint: `they are: ${selected.join(', ')}`,
  })
}
