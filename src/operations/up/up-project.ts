// `up`, which `create`, `compose scale` and the dependencies of `run` use too.
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { confirmVerdicts } from './confirm-verdicts.ts'
import { executePlan, type ShowResult } from './execute/execute-plan.ts'
import type { ConfirmedUp } from './execute/prepare-hosts.ts'
import { observeUp } from './observe/observe-up.ts'
import type { UpOptions } from './options.ts'
import { listPlanNotes, summarizePlan } from './plan/describe-plan.ts'
import { planUp, type UpPlan } from './plan/plan-up.ts'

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
