import type { RestartPolicy } from '../../spec/types.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { ManualAction } from './manual-actions.ts'
import type { TaskHistory } from './task-history.ts'

/** How a child has ended that is not started again. */
export type FinalState = 'done' | 'failed' | 'stopped'

/**
 * Containers that ended for good, by their ids. It outlives the node's own restart: what the engine shows
 * of a job that ended and of a server that ended with its node is the same.
 */
export type FinalStates = ReadonlyMap<string, { state: FinalState; finishedAt: number }>

/** Whether a child that ends by itself with this code has done what it was there for. */
export const isCompletion = ({ policy }: RestartPolicy, exitCode: number): boolean =>
  exitCode === 0 && (policy === 'no' || policy === 'on-failure')

type Ended = Pick<ObservedContainer, 'id' | 'status' | 'exitCode' | 'finishedAt'>

/** How the child's container has ended, if for good; undefined: it runs, or is to be started again. */
export const findFinalState = (
  { settings, history }: { settings: { restart: RestartPolicy }; history: TaskHistory },
  { id, status, exitCode, finishedAt }: Ended,
  {
    nodeStartedAt,
    hands,
    ends,
  }: {
    nodeStartedAt: number
    hands: ReadonlyMap<string, ManualAction>
    ends: FinalStates
  },
): FinalState | undefined => {
  if (status !== 'exited') return undefined
  if (hands.get(id) === 'stopped') return 'stopped'
  const known = ends.get(id)
  if (known?.finishedAt === finishedAt) return known.state
  const { restart } = settings
  // It was ended with its node.
  if (finishedAt <= nodeStartedAt) return undefined
  if (isCompletion(restart, exitCode)) return 'done'
  const { policy, times = Number.POSITIVE_INFINITY } = restart
  const isOver = policy === 'no' || (policy === 'on-failure' && history.failures > times)
  return isOver ? 'failed' : undefined
}

/** Whether the end is one that the next start of the node does not undo. */
const isLasting = ({ policy }: RestartPolicy, end: FinalState): boolean =>
  end === 'done' ||
  (end === 'failed' && policy === 'no') ||
  (end === 'stopped' && policy === 'unless-stopped')

type Shown = { state: string; container?: Pick<ObservedContainer, 'id' | 'finishedAt'> }

/** What is to be remembered when the node starts again; the same object as long as nothing changes. */
export const finalStatesToPersist = (
  before: FinalStates,
  children: readonly { settings: { name: string; restart: RestartPolicy } }[],
  decisions: ReadonlyMap<string, Shown>,
  /** What somebody has stopped stays so, whatever its restart policy. */
  { keepsStopped = false }: { keepsStopped?: boolean } = {},
): FinalStates => {
  const now = children.flatMap(({ settings: { name, restart } }) => {
    const { state, container } = decisions.get(name) ?? {}
    if (state !== 'done' && state !== 'failed' && state !== 'stopped') return []
    const lasts = isLasting(restart, state) || (keepsStopped && state === 'stopped')
    if (!container || !lasts) return []
    return [[container.id, { state, finishedAt: container.finishedAt }] as const]
  })
  const isSame = ([id, { state, finishedAt }]: (typeof now)[number]) =>
    before.get(id)?.state === state && before.get(id)?.finishedAt === finishedAt
  return now.length === before.size && now.every(isSame) ? before : new Map(now)
}
