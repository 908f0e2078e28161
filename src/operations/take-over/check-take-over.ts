// Whether an `up` has to take its project over from Docker Compose, and whether it may.

import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { refusal, type UpVerdict } from '../up/guards/verdict.ts'
import { findBadCombination, type UpOptions } from '../up/request.ts'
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

/** `unfinished`: a take-over was interrupted. */
export type ComposeState = 'deployed' | 'unfinished'

type TakingOverUp = {
  project: LoadedProject
  selected: readonly string[]
  options: UpOptions
  containers: readonly ContainerSummary[]
  compose: ComposeState | undefined
}

/** Undefined if this `up` is no take-over. */
export const observeCompose = async (
  project: LoadedProject,
  all: readonly ContainerSummary[],
  context: OperationContext,
): Promise<ComposeState | undefined> => {
  if (all.some((each) => isJournal(each, project.name))) return 'unfinished'
  return (await belongsToCompose(project, all, context)) ? 'deployed' : undefined
}

export const checkTakeOver = (up: TakingOverUp): UpVerdict[] => {
  const { project, options, compose } = up
  if (!compose) return []
  const error = (compose === 'unfinished' ? unfinishedError : runByComposeError)(project.name)
  if (!options.takeOver && !options.offersTakeOver) return [refusal(error)]
  const badFlag = findBadCombination(
    { 'a take-over from Docker Compose': true },
    { '--no-start': options.start === false, '--renew-anon-volumes': options.renewAnonVolumes },
  )
  const refusals = [...(badFlag ? [refusal(badFlag)] : []), ...refuseLeftBehind(up)]
  if (options.takeOver || options.dryRun) return refusals
  const text = `${error.message}. Replace its containers, and keep all their volumes?`
  return [...refusals, { type: 'question', text, ifDeclined: error, ifUnasked: error }]
}

/** The containers of Compose that a take-over replaces. */
export const listTakenOver = ({
  project,
  containers,
}: Pick<TakingOverUp, 'project' | 'containers'>): ContainerSummary[] =>
  containers.filter((each) => isComposeContainer(each, project.name) && !isOneOff(each))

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
const refuseLeftBehind = (up: TakingOverUp): UpVerdict[] => {
  const { project, selected, options, containers } = up
  const refuseAny = (found: ContainerSummary[], problem: string, hint: string): UpVerdict[] => {
    const names = found.map(primaryContainerName).sort().join(' ')
    if (names === '') return []
    const message = `cannot take over ${project.name} from Docker Compose: ${problem}: ${names}`
    return [refusal(new CommandError('conflict', message, { hint: hint.replace('NAMES', names) }))]
  }
  const defined = [...Object.keys(project.services), ...project.source.disabledServices]
  const regular = listTakenOver(up)
  const orphans = regular.filter((each) => !defined.includes(serviceOf(each)))
  return [
    ...refuseAny(
      containers.filter(
        (each) => isComposeContainer(each, project.name) && isOneOff(each) && isAttached(each),
      ),
      'one-off containers are running',
      'wait until they have ended, or break them off on their host: docker stop NAMES',
    ),
    ...refuseAny(
      options.removeOrphans ? [] : orphans,
      'these are not in the file',
      'name all files of the project with -f; or to remove them and keep their volumes: --remove-orphans',
    ),
    ...refuseAny(
      regular.filter(
        (each) =>
          isAttached(each) && !orphans.includes(each) && !selected.includes(serviceOf(each)),
      ),
      'these run, and would not be started again',
      'include their services, by name or with --profile; or take them offline on their host: docker stop NAMES',
    ),
  ]
}
