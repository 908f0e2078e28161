// `up`, which `create`, `compose scale` and the dependencies of `run` use too.
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { GitState } from '../../scheduler/releases/release.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { readGitState } from '../releases/git-state.ts'
import { type ConfirmedUp, executePlan, type ShowResult } from './deploy-steps.ts'
import { listPlanNotes, summarizePlan } from './describe-changes.ts'
import { judgeCluster, judgeDeploy, judgeEngine } from './guards/rules.ts'
import { confirmVerdicts, type UpVerdict } from './guards/verdict.ts'
import { listChanges, type UpChanges } from './list-changes.ts'
import { type ObservedUp, observeCluster, observeDeploy, observeEngine } from './observe.ts'
import { createRealMeans } from './prepare-steps.ts'
import type { UpOptions } from './request.ts'
import { readRequest } from './request.ts'

/** Brings the selected services to the state that the file describes. */
export const upProject = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
  showResult?: ShowResult,
): Promise<void> => executePlan(await agreeOnPlan(project, options, context), context, showResult)

/** Changes no service, and sends no file. `--dry-run` ends here. */
export const agreeOnPlan = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
): Promise<ConfirmedUp> => {
  const { observed, host } = await observeUp(project, options, context)
  const plan = planUp(observed)
  await confirmPlan(plan, context)
  return { plan, host }
}

const confirmPlan = async (
  { verdicts, changes, options }: UpPlan,
  context: OperationContext,
): Promise<void> => {
  const { err } = context
  await confirmVerdicts(verdicts, { progress: createProgress(err), context })
  // A dry run prints the changes itself, as its output.
  if (!changes || options.dryRun || err.hidesProgress) return
  const notes = options.oneOff === undefined ? listPlanNotes(changes) : []
  for (const line of [...summarizePlan(changes), ...notes]) err.line(printable(line))
}

// The first step of `up`. It looks in three rounds, because some guards must stop `up` before it
// starts a node, and others before a build or pull moves the name of an image.

export const observeUp = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
) => {
  // Read now, because the user may edit or commit during a long build.
  const git = options.dryRun ? undefined : readGitState(project.source.directory, context)
  const request = await readRequest(project, options)
  const docker = await context.docker()
  const progress = createProgress(context.err)
  if (Object.values(project.services).some((each) => each.build && each['x-serfnode']?.members)) {
    const { warnOfCopiedRecipes } = await import('../migrations/recipes/copied-recipes.ts')
    await confirmVerdicts(warnOfCopiedRecipes(project, context.cwd), { progress, context })
  }
  const means = options.dryRun
    ? (await import('./prepare-steps.ts')).createDryRunMeans(project, docker, context)
    : createRealMeans(docker, progress, context)
  const deps = { ...means, progress, context }

  const engine = await observeEngine(request, deps)
  await confirmVerdicts(judgeEngine(engine), deps)

  const { observed: cluster, connection } = await observeCluster(engine, deps)
  const agreed = await confirmVerdicts(judgeCluster(cluster), deps)

  const agreedRemovals = agreed.flatMap(({ removes = [] }) => removes)
  const { observed, host } = await observeDeploy({ ...cluster, agreedRemovals }, connection, deps)
  progress.done()
  return { observed: { ...observed, git: await git }, host }
}

/** All that `up` says and does. Its execution reads nothing else of the observation. */
export type UpPlan = Pick<
  ObservedUp,
  | 'project'
  | 'options'
  | 'cluster'
  | 'specs'
  | 'specSources'
  | 'settings'
  | 'mounts'
  | 'removed'
  | 'renewal'
  | 'deployed'
> & {
  verdicts: readonly UpVerdict[]
  /** What `up` and its dry run print. Undefined if the node cannot tell. */
  changes: UpChanges | undefined
  /** Docker Compose has the project on this host. */
  takesOver: boolean
  git: GitState | undefined
}

export const planUp = (observed: ObservedUp & Pick<UpPlan, 'git'>): UpPlan => ({
  ...observed,
  verdicts: judgeDeploy(observed),
  changes: listChanges(observed),
  takesOver: observed.compose !== undefined,
})
