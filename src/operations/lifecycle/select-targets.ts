// Which replicas a command acts on. The top-level commands take any name of a service, replica,
// container or project. Those of `serfnode compose` take the services of one project.

import { connectClusterEngines } from '../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import {
  currentProjectName,
  findCurrentFile,
  matchReplicas,
  requireMatch,
} from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import { type ProjectOptions, resolveProject } from '../project/find-project.ts'
import { assertSameProject } from '../project/same-project.ts'
import { createReplicaControl, type ReplicaControl } from './replica-control.ts'
import type { ReplicaTarget } from './replica-target.ts'
import { dependsOn, type ServiceLinks } from './service-graph.ts'

export type TargetSelection = {
  control: ReplicaControl
  /** All replicas that could have been selected. */
  candidates: ReplicaTarget[]
  targets: ReplicaTarget[]
  /** Whether the user has named this replica or its service, and not only its project. */
  isNamed(target: ReplicaTarget): boolean
}

/** Finds replicas by any of their names. `match` returns none for an unknown name. */
export const openTargetFinder = async (options: ProjectOptions, context: OperationContext) => {
  const [cluster, project] = await Promise.all([
    connectClusterEngines(context),
    currentProjectName(options, context),
  ])
  const control = createReplicaControl(cluster, context)
  const candidates = await control.targets({ project: options.projectName })
  return {
    control,
    candidates,
    project,
    match: (name: string): ReplicaTarget[] => matchReplicas(candidates, name, project),
  }
}

/** Without names, the project in this folder. Throws CommandError `not-found`. */
export const selectNamedTargets = async (
  names: readonly string[],
  options: ProjectOptions,
  context: OperationContext,
): Promise<TargetSelection> => {
  const { control, candidates, project } = await openTargetFinder(options, context)
  const matches = names.map((name) => ({ name, found: requireMatch(candidates, name, project) }))
  const targets =
    names.length > 0
      ? [...new Set(matches.flatMap(({ found }) => found))]
      : candidates.filter((target) => target.project === project)
  if (targets.length === 0) {
    throw new CommandError('not-found', `no service of ${project ?? 'this folder'} is running`, {
      hint: [{ text: 'start some with', command: 'serfnode up' }],
    })
  }
  if (names.length === 0)
    assertSameProject(await findCurrentFile(options, context), servicesOf(targets))
  const isNamed = (target: ReplicaTarget): boolean =>
    matches.some(
      ({ name, found }) =>
        found.includes(target) && (name !== target.project || name === target.service),
    )
  return { control, candidates, targets, isNamed }
}

const servicesOf = (targets: readonly ReplicaTarget[]) => targets.map(({ service }) => service)

type ComposeSelection = {
  services: readonly string[]
  /** Also services that are not in the file, or whose profile is off. */
  withOrphans?(project: LoadedProject): boolean
  withOneOffs?: boolean
}

/** Without names, all services of the file. `command` is for the hint if there is no file. */
export const selectComposeTargets = async (
  command: string,
  { services, withOrphans, withOneOffs }: ComposeSelection,
  options: ProjectOptions,
  context: OperationContext,
): Promise<TargetSelection & { name: string; project: LoadedProject | undefined }> => {
  const [{ name, project }, cluster] = await Promise.all([
    resolveProject(options, context, `compose ${command}`, { services }),
    connectClusterEngines(context),
  ])
  const control = createReplicaControl(cluster, context)
  const candidates = (await control.targets({ project: name, withOneOffs })).filter(
    ({ service }) => !project || Object.hasOwn(project.services, service) || withOrphans?.(project),
  )
  const unknown = services.find((each) => !candidates.some(({ service }) => service === each))
  if (!project && unknown !== undefined) {
    throw new CommandError('not-found', `no service ${unknown} in project ${name}`, {
      hint: [{ text: 'see its services with', command: `serfnode compose -p ${name} ps -a` }],
    })
  }
  const isNamed = ({ service }: ReplicaTarget): boolean => services.includes(service)
  const targets = services.length > 0 ? candidates.filter(isNamed) : candidates
  assertSameProject(project, servicesOf(candidates))
  return { control, candidates, targets, isNamed, name, project }
}

/** Adds what the targets depend on, according to `links`. */
export const withDependencies = (
  { candidates, targets }: TargetSelection,
  links: readonly ServiceLinks[],
): ReplicaTarget[] =>
  candidates.filter(
    (each) => targets.includes(each) || targets.some((target) => dependsOn(target, each, links)),
  )

/** Adds what depends on the targets, according to `links`. */
export const withDependents = (
  { candidates, targets }: TargetSelection,
  links: readonly ServiceLinks[],
): ReplicaTarget[] =>
  candidates.filter(
    (each) => targets.includes(each) || targets.some((target) => dependsOn(each, target, links)),
  )
