import { isRefusal } from '../../connect/api/node-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { ServiceDeps } from '../down/remove-services.ts'
import { keepsReleases } from '../releases/read-releases.ts'
import type { ResolvedUp } from './observe/observe-up.ts'
import type { UpOptions } from './options.ts'
import { listPlanNotes, summarizePlan } from './plan/describe-plan.ts'
import { readPlan } from './plan/list-changes.ts'

/** Prints what `up` will change, and returns the project's services. Undefined if there is no plan. */
export const announcePlan = async (
  project: LoadedProject,
  resolved: ResolvedUp,
  options: UpOptions,
  { progress, context: { err } }: ServiceDeps,
): Promise<readonly ServiceView[] | undefined> => {
  const isOnlyOneOff = options.oneOff !== undefined && options.services.length === 0
  if (err.hidesProgress || isOnlyOneOff || !keepsReleases(resolved.cluster)) return undefined
  try {
    const { plan, deployed } = await readPlan(project, resolved, options)
    progress.done()
    const notes = options.oneOff === undefined ? listPlanNotes(plan) : []
    for (const line of [...summarizePlan(plan), ...notes]) err.line(printable(line))
    return deployed
  } catch (error) {
    // `up` meets the same refusal, unless the user first has it remove the orphan that causes it.
    if (isRefusal(error)) return undefined
    throw error
  }
}
