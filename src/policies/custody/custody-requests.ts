import { listUsers } from '../../scheduler/custody/data-unit.ts'
import { currentSession } from '../../scheduler/custody/holds.ts'
import { volumeNames } from '../../scheduler/custody/records.ts'
import { listStoredCopies } from '../../scheduler/custody/stored-copies.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { acceptRewoundVolumes } from '../../scheduler/volumes/volume-edits.ts'
import { listVolumes } from '../../views/diagnosis/custody-notes.ts'
import { beginMove, findMoveObstacle } from './begin-move.ts'
import type { CustodyContext } from './custody-context.ts'
import { runMove } from './move.ts'
import { type PromotionRequest, promote, requirePromotable } from './promotion.ts'
import { withRefusal } from './refusals.ts'
import { copyOnRequest } from './standby.ts'
import type { createVolumeTasks } from './volume-tasks.ts'

/** What a user can ask of a host's volumes. Each throws SchedulerError, or returns the id of what it has begun. */
export const createCustodyRequests = (
  context: CustodyContext,
  tasks: ReturnType<typeof createVolumeTasks>,
) => {
  const { self } = context
  const cancelled = new Set<string>()
  return {
    move: (
      view: ClusterView,
      serviceKey: string,
      host: string | undefined,
      allowsOutage?: boolean,
    ): string => {
      const request = `move ${serviceKey}${host ? ` to ${hostName(view.state, host)}` : ''}`
      const move = withRefusal(context, request, () =>
        beginMove(context, view, serviceKey, host, allowsOutage),
      )
      const wasUnused = listUsers(view.state, move.volumes).length === 0
      void tasks.enqueue({
        key: move.id,
        volumes: volumeNames(move.volumes),
        run: (signal) => runMove(context, view, move, signal),
        findObstacle: (next) =>
          cancelled.delete(move.id)
            ? 'a user has cancelled it'
            : findMoveObstacle(next, move, wasUnused),
      })
      return move.id
    },
    cancel: (id: string): undefined =>
      withRefusal(context, `cancel the move ${id}`, (): undefined => {
        if (context.own().moves.some((move) => move.id === id && move.phase === 'committing'))
          throw new SchedulerError(
            'conflict',
            'that move has copied everything, and can only be finished; move the service back afterwards',
          )
        if (!tasks.isActive(id)) throw new SchedulerError('conflict', 'that move is not under way')
        cancelled.add(id)
      }),
    copy: (view: ClusterView, id: string, isForced?: boolean): Promise<string> =>
      copyOnRequest(context, tasks, view, { id, isForced }).then(() => id),
    promote: (view: ClusterView, request: PromotionRequest, isDryRun = false) =>
      withRefusal(context, describePromotion(view, request), async () => {
        const { id, volumes } = requirePromotable(view, request)
        if (isDryRun) return undefined
        const run = (signal: AbortSignal) => promote(context, view, request, signal)
        return tasks.enqueue({ key: `promote ${id}`, volumes: volumeNames(volumes), run })
      }),
    /** Lets the volume's services start although its copy is newer, or without word of the other host. */
    accept: (view: ClusterView, name: string): undefined => {
      if (acceptRewoundVolumes(context.table, view, name)) {
        // A host that is still syncing has not ended the series yet.
        context.edit(({ standbys }) => ({
          standbys: standbys.map((each) =>
            volumeNames(each.volumes).includes(name) ? { ...each, isEnded: true } : each,
          ),
        }))
        return
      }
      context.edit(({ accepted }) => ({
        accepted: { ...accepted, [name]: currentSession(view.state, self) },
      }))
    },
  }
}

const describePromotion = ({ state }: ClusterView, { id, volume }: PromotionRequest): string => {
  const copy = listStoredCopies(state).find((each) => each.id === id)
  const volumes = volume ? [volume] : volumeNames(copy?.volumes ?? [])
  return `promote its copy of ${listVolumes({ volumes }) || id}`
}
