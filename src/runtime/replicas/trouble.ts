import type { TaskDecision } from '../reconciler/plan.ts'
import type { TrackedTask } from '../reconciler/task.ts'

/** In a row: then it will not get better by itself. */
const FAILURES = 3

/** Why a replica does not get on by itself; undefined: it runs, or may do so soon. */
export const troubleOf = (
  { history, wanted }: Pick<TrackedTask, 'history' | 'wanted'>,
  decision: Pick<TaskDecision, 'state' | 'container'> | undefined,
): string | undefined => {
  const { state, container } = decision ?? {}
  const { reason, failures, image } = history
  if (image.failures > 0) return image.reason
  if (state === 'failed' || failures >= FAILURES) return reason
  // Nobody but a person can free it.
  if (failures > 0 && /port is already allocated|address already in use/i.test(reason ?? '')) {
    return reason
  }
  // The illness of a container that is about to be replaced says nothing about the next one.
  if (container?.spec !== wanted?.spec) return undefined
  if (state !== 'running' || container?.health?.status !== 'unhealthy') return undefined
  const output = container.health.output.split('\n').at(-1)
  return `is unhealthy${output ? `: ${output}` : ''}`
}
