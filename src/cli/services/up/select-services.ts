import { asEntries, getPath } from '../../../spec/compose/compose-value.ts'
import type { ComposeProject } from '../../../spec/compose/project.ts'
import { CliError } from '../../cli-error.ts'

/** The named services and their dependencies; all services if none is named. */
export const selectServices = (project: ComposeProject, names: readonly string[]): string[] => {
  const declared = Object.keys(project.services)
  if (names.length === 0) return declared
  const selected = new Set<string>()
  const select = (name: string): void => {
    if (!declared.includes(name)) {
      throw new CliError('usage', `no service ${name} in project ${project.name}`, {
        hint: `its services: ${declared.join(', ')}`,
      })
    }
    if (selected.has(name)) return
    selected.add(name)
    for (const [dependency] of asEntries(getPath(project.services[name], 'depends_on'))) {
      if (declared.includes(dependency)) select(dependency)
    }
  }
  for (const name of names) select(name)
  return declared.filter((name) => selected.has(name))
}
