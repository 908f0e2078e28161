// `up`, which `create`, `compose scale` and the dependencies of `run` use too. It goes three rounds of
// observing, judging and planning steps, because each needs what the steps of the last have done.

import { createProgress } from '../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { reportRisks } from '../hosts/report-risks.ts'
import { reportInterrupt } from '../project/follow-project.ts'
import { readGitState } from '../releases/git-state.ts'
import type { CheckedUrl } from '../routes/check-urls.ts'
import { printUrls } from '../routes/confirm-urls.ts'
import { type Deployment, planDeploy } from './deploy-steps.ts'
import { describeUnchanged } from './describe-changes.ts'
import { judgeCluster, judgeDeploy, judgeEngine } from './guards/rules.ts'
import { confirmVerdicts } from './guards/verdict.ts'
import { listChanges, type UpChanges } from './list-changes.ts'
import {
  type ObservedUp,
  observeCluster,
  observeDeploy,
  observeEngine,
  openPreparation,
  type Preparation,
} from './observe.ts'
import { planPreparation, planReturn } from './prepare-steps.ts'
import type { UpOptions } from './request.ts'
import { readRequest } from './request.ts'
import {
  type Change,
  describeSteps,
  formatChange,
  mergeChanges,
  runSteps,
  type Step,
} from './step.ts'

export type UpPlan = {
  up: ObservedUp
  /** What `up --dry-run --json` prints. */
  report: UpChanges
  /** What the steps describe. In a dry run, also those of the earlier rounds. */
  changes: readonly Change[]
  steps: Step<Deployment>[]
  state: Deployment
}

/** It is called before the closing report of risks. */
export type ShowResult = (services: ServiceView[], urls: readonly CheckedUrl[]) => Promise<void>

/** Brings the selected services to the state that the file describes. */
export const upProject = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
  showResult: ShowResult = async (_services, urls) => printUrls(urls, context),
): Promise<void> => {
  const plan = await agreeOnPlan(project, options, context)
  const { up, state } = plan
  await runSteps(plan, context).catch((error: unknown) => {
    reportInterrupt(state.afterInterrupt, context)
    throw error
  })
  await showResult(state.services, state.urls)
  if (up.cluster.hosts.length > 1 && options.start !== false) await reportRisks(state.host, context)
}

/** Changes no service, and sends no file. A dry run changes nothing, and ends here. */
export const agreeOnPlan = async (
  project: LoadedProject,
  options: UpOptions,
  context: OperationContext,
): Promise<UpPlan> => {
  const { err } = context
  // Read now, because the user may edit or commit during a long build.
  const git = options.dryRun ? undefined : readGitState(project.source.directory, context)
  const request = await readRequest(project, options)
  const deps = { progress: createProgress(err), context }
  const changes: Change[] = []

  const engine = await observeEngine(request, context)
  await confirmVerdicts(judgeEngine(engine), deps)
  const prepared = await openPreparation(engine, deps)
  const take = async (steps: Step<Preparation>[]): Promise<void> => {
    if (options.dryRun) changes.push(...(await describeSteps(steps, prepared)))
    else await runSteps({ steps, state: prepared }, context)
  }
  await take(planReturn(engine, context.env))

  const cluster = await observeCluster(engine, prepared, context)
  const agreed = await confirmVerdicts(judgeCluster(cluster), deps)
  await take(planPreparation(cluster, context))

  const agreedRemovals = agreed.flatMap(({ removes = [] }) => removes)
  const up = await observeDeploy({ ...cluster, agreedRemovals }, prepared, context)
  deps.progress.done()
  await confirmVerdicts(judgeDeploy(up), deps)
  const report = listChanges(up)
  const steps = planDeploy(up, report, await git)
  const { host } = await prepared.connection
  // `run` has its own image to get before the services are deployed.
  const current = options.oneOff === undefined ? up.deployed : undefined
  const state: Deployment = { host, specs: up.specs, current, services: [], urls: [] }
  changes.push(...(await describeSteps(steps, state)))

  // A dry run prints the changes itself, as its output.
  if (!options.dryRun && !err.hidesProgress) {
    for (const change of mergeChanges(changes)) err.line(`will ${formatChange(change)}`)
    if (options.oneOff === undefined) for (const line of describeUnchanged(report)) err.print(line)
  }
  return { up, report, changes, steps, state }
}
