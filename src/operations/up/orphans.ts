import type { HostClient } from '../../connect/api/host-client.ts'
import { connectOtherEngines } from '../../connect/engine/host-engines.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { isSettingOn } from '../../spec/compose/load/project-variables.ts'
import type { OperationContext } from '../context.ts'
import { listOneOffs, removeOneOffs } from '../one-off/one-offs.ts'
import { isDefined } from '../project/same-project.ts'
import { type UpVerdict, warning } from './guards/verdict.ts'
import type { UpOptions } from './request.ts'

type NamedService = { project: string; name: string }

/** The names of the project's services among `running` that are in no profile of the file. */
export const findOrphans = (project: LoadedProject, running: readonly NamedService[]): string[] => {
  const orphans = running.filter(
    (service) => service.project === project.name && !isDefined(project, service.name),
  )
  return [...new Set(orphans.map(({ name }) => name))]
}

/** In `serfnode compose`, COMPOSE_REMOVE_ORPHANS is the default of `--remove-orphans`. */
export const withOrphanSetting = <Options extends { removeOrphans?: boolean }>(
  options: Options,
  project: LoadedProject | undefined,
): Options =>
  project && isSettingOn(project.source.variables, 'COMPOSE_REMOVE_ORPHANS')
    ? { removeOrphans: true, ...options }
    : options

export const ignoresOrphans = (project: LoadedProject, { removeOrphans }: UpOptions): boolean =>
  !removeOrphans && isSettingOn(project.source.variables, 'COMPOSE_IGNORE_ORPHANS')

const describeOrphans = (names: readonly string[], remedy = '--remove-orphans'): string =>
  `still running, but no longer in the file: ${names.join(', ')}; if another file has them, add it with -f; to stop and remove them: ${remedy}`

export const warnOfOrphans = (
  names: readonly string[],
  { err }: OperationContext,
  remedy?: string,
): void => warn(err, describeOrphans(names, remedy))

type OrphanedUp = { project: LoadedProject; options: UpOptions }

/** It asks before the plan is made, so that the plan has the answer. */
export const offerToRemoveOrphans = ({
  project,
  options,
  askableOrphans: removes,
}: OrphanedUp & { askableOrphans: readonly string[] }): UpVerdict[] => {
  const isSettled = options.removeOrphans || options.dryRun || ignoresOrphans(project, options)
  if (isSettled || removes.length === 0) return []
  return [
    { type: 'question', text: `${removes.join(', ')}: no longer in the file. Remove?`, removes },
  ]
}

/** A dry run lists them with its changes. */
export const warnOfKeptOrphans = ({
  project,
  options,
  deployed,
  ended,
}: OrphanedUp & { deployed: readonly NamedService[]; ended: readonly string[] }): UpVerdict[] => {
  const kept = findOrphans(project, deployed).filter((name) => !ended.includes(name))
  const isQuiet = options.dryRun || ignoresOrphans(project, options)
  return isQuiet || kept.length === 0 ? [] : [warning(describeOrphans(kept))]
}

const hasExited = ({ State }: ContainerSummary): boolean => State === 'exited' || State === 'dead'

export const warnOfExitedOneOffs = ({
  project,
  options,
  containers,
}: OrphanedUp & { containers: readonly ContainerSummary[] }): UpVerdict[] => {
  const { length } = containers
    .filter(({ Labels }) => Labels[LABEL.oneOff]?.startsWith(`${project.name}/`))
    .filter(hasExited)
  if (length === 0 || options.removeOrphans || ignoresOrphans(project, options)) return []
  const text = `containers that run has left behind: ${length}; --remove-orphans removes them, and any service that is not in the file`
  return [warning(text)]
}

/** For Compose, a one-off container that has exited is an orphan too. */
export const removeExitedOneOffs = async (project: string, client: HostClient): Promise<void> => {
  for (const docker of [client.docker, ...(await connectOtherEngines(client))])
    await removeOneOffs(docker, (await listOneOffs(docker, { project })).filter(hasExited))
}
