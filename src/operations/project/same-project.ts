// A project is named after its folder, so two folders called `app` give different apps one name.

import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'

/** In any profile of the file. */
export const isDefined = ({ services, source }: LoadedProject, service: string): boolean =>
  Object.hasOwn(services, service) || source.disabledServices.includes(service)

/** Throws CommandError if the file defines none of the `deployed` services. */
export const assertSameProject = (
  project: LoadedProject | undefined,
  deployed: readonly string[],
): void => {
  if (!project || deployed.length === 0) return
  if (deployed.some((service) => isDefined(project, service))) return
  const { name } = project
  const others = [...new Set(deployed)].sort().join(', ')
  const message = `nothing was changed: the deployed project ${name} has no service of this file, only ${others}`
  throw new CommandError('conflict', message, {
    hint: `it may be another folder's app of the same name; to apply this command to that live app and its data, give -p ${name} and no file`,
  })
}
