import { connectOtherEngines } from '../../connect/engine/host-engines.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { isSettingOn } from '../../spec/compose/load/project-variables.ts'
import { toReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import { type RemovalDeps, removeServices } from '../down/remove-services.ts'
import { listOneOffs, removeOneOffs } from '../one-off/one-offs.ts'
import { isDefined } from '../project/same-project.ts'
import { confirm } from '../streams/confirm.ts'
import type { UpOptions } from './options.ts'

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

export const warnOfOrphans = (
  names: readonly string[],
  { err }: OperationContext,
  remedy = '--remove-orphans',
): void =>
  warn(
    err,
    `still running, but no longer in the file: ${names.join(', ')}; if another file has them, add it with -f; to stop and remove them: ${remedy}`,
  )

const hasExited = ({ State }: ContainerSummary): boolean => State === 'exited' || State === 'dead'

const warnOfExitedOneOffs = (
  project: string,
  containers: readonly ContainerSummary[],
  { progress, context }: RemovalDeps,
): void => {
  const { length } = containers
    .filter(({ Labels }) => Labels[LABEL.oneOff]?.startsWith(`${project}/`))
    .filter(hasExited)
  if (length === 0) return
  progress.done()
  warn(
    context.err,
    `containers that run has left behind: ${length}; --remove-orphans removes them, and any service that is not in the file`,
  )
}

/** Removes services that are no longer in the file, if the user agrees. Asks once per service. */
export const createOrphanRemover = (
  project: LoadedProject,
  options: UpOptions,
  deps: RemovalDeps,
) => {
  const { host, context } = deps
  const { removeOrphans, asksAboutOrphans } = options
  const isIgnoring = ignoresOrphans(project, options)
  const handled = new Set<string>()
  const removed: string[] = []

  const removeAmong = async (running: readonly NamedService[]): Promise<void> => {
    const unhandled = running.filter(({ name }) => !handled.has(name))
    const orphans = findOrphans(project, unhandled)
    if (orphans.length === 0 || isIgnoring) return
    for (const name of orphans) handled.add(name)
    const question = `${orphans.join(', ')}: no longer in the file. Remove?`
    if (removeOrphans || (asksAboutOrphans && (await confirm(question, context)))) {
      await removeServices(project.name, orphans, deps)
      removed.push(...orphans)
    } else warnOfOrphans(orphans, context)
  }

  /** For Compose, a one-off container that has exited is an orphan too. */
  const removeExitedOneOffs = async (): Promise<void> => {
    for (const docker of [host.docker, ...(await connectOtherEngines(host))]) {
      const oneOffs = await listOneOffs(docker, { project: project.name })
      await removeOneOffs(docker, oneOffs.filter(hasExited))
    }
  }

  return {
    removed,
    removeAmong,
    /** Querying all hosts is slow, so without `deployed` or --remove-orphans only this engine is checked. */
    removeKnown: async (
      local: readonly ContainerSummary[],
      deployed?: readonly NamedService[],
    ): Promise<void> => {
      if (!removeOrphans) {
        if (!isIgnoring) warnOfExitedOneOffs(project.name, local, deps)
        const replicas = toReplicas(host.docker, local)
        return removeAmong(
          deployed ?? replicas.map((replica) => ({ ...replica, name: replica.service })),
        )
      }
      await removeExitedOneOffs()
      await removeAmong(deployed ?? (await host.services()))
    },
  }
}
