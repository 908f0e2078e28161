// A project is named after its folder, so two folders called `app` give different apps one name.

import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { listKeepers } from '../../spec/compose/replicated-volumes.ts'
import { BACKUP_SERVICE } from '../../spec/service/backup.ts'

/** In any profile of the file. */
export const isDefined = (project: LoadedProject, service: string): boolean =>
  Object.hasOwn(project.services, service) ||
  project.source.disabledServices.includes(service) ||
  listKeepers(project).includes(service) ||
  (service === BACKUP_SERVICE && Boolean(project['x-serfnode']?.backup?.to))

/** Throws CommandError if the file defines none of the deployed `services`. */
export const assertSameProject = (
  project: LoadedProject | undefined,
  services: readonly string[],
): void => {
  // Any two apps may have this job in common.
  const deployed = services.filter((service) => service !== BACKUP_SERVICE)
  if (!project || deployed.length === 0) return
  if (deployed.some((service) => isDefined(project, service))) return
  const { name } = project
  const others = [...new Set(deployed)].sort().join(', ')
  const message = `nothing was changed: the deployed project ${name} has no service of this file, only ${others}`
  throw new CommandError('conflict', message, {
    hint: `it may be another folder's app of the same name; to apply this command to that live app and its data, give -p ${name} and no file`,
  })
}
