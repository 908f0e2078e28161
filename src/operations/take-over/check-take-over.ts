// Whether an `up` has to take its project over from Docker Compose, and whether it may.

import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { confirm } from '../streams/confirm.ts'
import { refuseCombination, type UpOptions } from '../up/options.ts'
import {
  findComposeContainers,
  isComposeContainer,
  isJournal,
  isOneOff,
  runByComposeError,
  serviceOf,
  unfinishedError,
} from './compose-containers.ts'
import { listDeployedServices } from './guard.ts'

/** The containers of Compose that this `up` replaces. Undefined if it is no take-over. */
export const decideTakeOver = async (
  project: LoadedProject,
  selected: readonly string[],
  all: readonly ContainerSummary[],
  options: UpOptions,
  context: OperationContext,
): Promise<ContainerSummary[] | undefined> => {
  const { name } = project
  const isUnfinished = all.some((each) => isJournal(each, name))
  if (!isUnfinished && !(await belongsToCompose(project, all, context))) return undefined
  const refusal = isUnfinished ? unfinishedError(name) : runByComposeError(name)
  if (!options.takeOver && !options.offersTakeOver) throw refusal
  const containers = all.filter((each) => isComposeContainer(each, name))
  refuseCombination(
    { 'a take-over from Docker Compose': true },
    { '--no-start': options.start === false, '--renew-anon-volumes': options.renewAnonVolumes },
  )
  assertNoneLeftBehind(project, selected, containers, options)
  const question = `${refusal.message}. Replace its containers, and keep all their volumes?`
  if (!options.takeOver && !options.dryRun && !(await confirm(question, context))) throw refusal
  return containers.filter((each) => !isOneOff(each))
}

/** Asks the node only if Compose has containers of the project. */
const belongsToCompose = async (
  project: LoadedProject,
  all: readonly ContainerSummary[],
  context: OperationContext,
): Promise<boolean> =>
  hasComposeProject(project, all, []) &&
  hasComposeProject(project, all, await listDeployedServices(project.name, context))

/** A stopped container of a service that Serfnode has deployed is only left over. */
export const hasComposeProject = (
  { name, services }: LoadedProject,
  all: readonly ContainerSummary[],
  deployed: readonly string[],
): boolean =>
  findComposeContainers(all, name, Object.keys(services)).some(
    (each) => isAttached(each) || !deployed.includes(serviceOf(each)),
  )

/** The project's networks are replaced, so nothing of Compose can go on running. */
const assertNoneLeftBehind = (
  { name, services, source }: LoadedProject,
  selected: readonly string[],
  containers: readonly ContainerSummary[],
  { removeOrphans }: UpOptions,
): void => {
  const refuseAny = (found: ContainerSummary[], problem: string, hint: string): void => {
    const names = found.map(primaryContainerName).sort().join(' ')
    if (names === '') return
    const message = `cannot take over ${name} from Docker Compose: ${problem}: ${names}`
    throw new CommandError('conflict', message, { hint: hint.replace('NAMES', names) })
  }
  const defined = [...Object.keys(services), ...source.disabledServices]
  const regular = containers.filter((each) => !isOneOff(each))
  const orphans = regular.filter((each) => !defined.includes(serviceOf(each)))
  refuseAny(
    containers.filter((each) => isOneOff(each) && isAttached(each)),
    'one-off containers are running',
    'wait until they have ended, or break them off: docker stop NAMES',
  )
  refuseAny(
    removeOrphans ? [] : orphans,
    'these are not in the file',
    'name all files of the project with -f; or to remove them and keep their volumes: --remove-orphans',
  )
  refuseAny(
    regular.filter(
      (each) => isAttached(each) && !orphans.includes(each) && !selected.includes(serviceOf(each)),
    ),
    'these run, and would not be started again',
    'include their services, by name or with --profile; or take them offline: docker stop NAMES',
  )
}
