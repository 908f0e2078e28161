import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { listKeepers } from '../../spec/compose/replicated-volumes.ts'
import { listVolumeKeys } from '../../spec/compose/standby.ts'
import { BACKUP_SERVICE } from '../../spec/service/backup.ts'
import type { OperationContext } from '../context.ts'
import { type ProjectOptions, requireProject, resolveProject } from '../project/find-project.ts'
import { findOrphans, warnOfOrphans } from '../up/orphans.ts'
import { namedVolumeScope, toVolumeScope } from '../volumes/project-volumes.ts'
import type { DownFlags, DownTarget } from './down-project.ts'

type DownOptions = ProjectOptions & DownFlags

/** The project of the top-level `down`, which with a name reads a file only if a flag needs one. */
export const resolveDownProject = async (
  options: DownOptions,
  context: OperationContext,
): Promise<{ name: string; project?: LoadedProject }> => {
  const { projectName: name, volumes, rmi, services } = options
  if (name !== undefined && !volumes && !rmi) return { name }
  const isFileInVariable = name !== undefined && !options.file && context.env['COMPOSE_FILE']
  if (!isFileInVariable) return resolveProject(options, context, 'down', { services })
  return { name, project: await requireProject(options, context, 'down', { services }) }
}

/**
 * What `down` removes. Without named services that is `all` of the project, or as in Compose only
 * the services that the file has `enabled`.
 */
export const toDownTarget = async (
  { name, project }: { name: string; project?: LoadedProject },
  options: DownOptions,
  extent: 'all' | 'enabled',
  context: OperationContext,
): Promise<DownTarget> => {
  if (!project) return toNamedTarget(name, options, context)
  const { services, volumes, removeOrphans } = options
  const isEverything = extent === 'all' && services.length === 0
  const selected = services.length > 0 ? services : Object.keys(project.services)
  const select = (existing: readonly string[]): string[] => {
    const running = existing.map((service) => ({ project: name, name: service }))
    const orphans = findOrphans(project, running)
    // Once only the orphans are left, the file no longer counts as the project's.
    const remedy = `${commandPrefix(context)} down -p ${name} ${orphans.join(' ')}`
    if (orphans.length > 0 && !removeOrphans) warnOfOrphans(orphans, context, remedy)
    return [
      ...[...selected, ...listUnusedKeepers(project, selected, existing)].filter((service) =>
        existing.includes(service),
      ),
      ...existing.filter(
        (each) => each === BACKUP_SERVICE && services.length === 0 && !orphans.includes(each),
      ),
      ...(removeOrphans ? orphans : []),
    ]
  }
  return {
    name,
    project,
    select: isEverything ? undefined : select,
    volumes: volumes ? toVolumeScope(project, isEverything ? undefined : selected) : undefined,
  }
}

/** Those of the replicated volumes whose last users go. */
const listUnusedKeepers = (
  project: LoadedProject,
  selected: readonly string[],
  existing: readonly string[],
): string[] => {
  const all = { ...project.source.inactiveServices, ...project.services }
  const keysOf = (names: readonly string[]) =>
    names.flatMap((name) => listVolumeKeys(all[name] ?? {}))
  const kept = keysOf(existing.filter((name) => !selected.includes(name)))
  return listKeepers(
    project,
    [...new Set(keysOf(selected))].filter((key) => !kept.includes(key)),
  )
}

/** The Compose file may have been deleted. */
const toNamedTarget = async (
  name: string,
  options: DownOptions,
  context: OperationContext,
): Promise<DownTarget> => {
  const { services, volumes, rmi } = options
  if (rmi || (volumes && services.length > 0)) {
    const what = rmi ? 'images' : 'volumes'
    throw new CommandError('usage', `only the Compose file tells which ${what} a service has`, {
      hint: 'name it with: -f FILE',
    })
  }
  const select = (existing: readonly string[]) => existing.filter((each) => services.includes(each))
  return {
    name,
    select: services.length > 0 ? select : undefined,
    volumes: volumes ? await namedVolumeScope(name, options, context) : undefined,
  }
}
