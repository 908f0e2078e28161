import type { GitState } from '../../../scheduler/releases/release.ts'
import type { ObservedUp } from '../observe/observe-deploy.ts'
import { listChanges, type UpChanges } from './list-changes.ts'
import { judgeDeploy } from './rules.ts'
import type { UpVerdict } from './verdict.ts'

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
