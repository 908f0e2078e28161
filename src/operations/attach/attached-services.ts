import type { ComposeProject } from '../../spec/compose/model.ts'
import { assertSelected } from '../project/select-services.ts'
import type { ExitOptions } from './exit-policy.ts'

export type AttachOptions = {
  attach?: string[]
  noAttach?: string[]
  attachDependencies?: boolean
}

/**
 * `printed`: whose logs are shown. `watched`: whose exits end an attached `up`. `stopped`: what Ctrl-C
 * or an aborting exit stops, which leaves the dependencies of named services running.
 */
export const selectAttached = (
  project: ComposeProject,
  selected: readonly string[],
  options: AttachOptions & ExitOptions & { services: readonly string[] },
): { printed: string[]; watched: string[]; stopped: string[] } => {
  const { services, attach = [], noAttach = [], attachDependencies, exitCodeFrom } = options
  const exitService = exitCodeFrom === undefined ? [] : [exitCodeFrom]
  assertSelected([...attach, ...exitService], selected)
  const byDefault = (services.length > 0 && !attachDependencies ? services : selected).filter(
    (name) => project.services[name]?.attach !== false,
  )
  const printed = (attach.length > 0 ? attach : byDefault).filter(
    (name) => !noAttach.includes(name),
  )
  const watched = [services, printed, selected].find((names) => names.length > 0) ?? []
  return {
    printed,
    watched: [...new Set([...watched, ...exitService])],
    stopped: [...(services.length > 0 ? new Set([...services, ...exitService]) : selected)],
  }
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
