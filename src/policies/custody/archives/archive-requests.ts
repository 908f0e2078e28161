// This host's part of `volume export` and `volume import`. The command carries the bytes.

import { untilAborted } from '../../../lib/time.ts'
import { currentGeneration } from '../../../scheduler/custody/handovers.ts'
import { volumeNames } from '../../../scheduler/custody/records.ts'
import { SchedulerError } from '../../../scheduler/desired-state.ts'
import { handoverCodec } from '../../../scheduler/records/kinds.ts'
import type { ClusterState } from '../../../scheduler/state.ts'
import type { ClusterView } from '../../../scheduler/view.ts'
import { copyName, parseCopyName } from '../../../spec/service/volume-copies.ts'
import { listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import type { CustodyContext } from '../custody-context.ts'
import { commitPromotion } from '../promotion.ts'
import { type Obstacle, recordRefusal, toConflict, withRefusal } from '../refusals.ts'
import type { createVolumeTasks } from '../volume-tasks.ts'
import { type ImportPlan, listWaitingImports, planImport, type SetImport } from './plan-import.ts'
import { findSnapshotObstacle, type SetSnapshot, snapshotSet } from './snapshot-set.ts'
import { listVolumeSets } from './volume-sets.ts'

const OBSERVE_TIMEOUT_MS = 90_000
const MAX_ENDED_LEASES = 1_000
const MAX_ANNOUNCED = 100

const describeImport = ({ volumes }: SetImport): string =>
  `import ${listVolumes({ volumes: volumes.map(({ name }) => name) })}`

export const createArchiveRequests = (
  context: CustodyContext,
  tasks: ReturnType<typeof createVolumeTasks>,
) => {
  const { self, table } = context
  /** The ids whose commands have gone. */
  let endedLeases: readonly string[] = []
  /** The imports that have passed their dry run, and whose command has yet to submit them. */
  let announced: readonly SetImport[] = []
  const setSnapshots = new Set<SetSnapshot>()

  const isAccepted = (id: string): boolean =>
    Boolean(table.get(handoverCodec.key(id))) ||
    (context.own().promotions ?? []).some((each) => each.id === id)

  const snapshot = async (
    view: ClusterView,
    request: SetSnapshot,
    closed: AbortSignal,
    findObstacle: (view: ClusterView) => Obstacle | undefined = () => undefined,
  ): Promise<string> => {
    const { id, volumes } = request
    const run = (stop: AbortSignal) =>
      snapshotSet(context, view, request, AbortSignal.any([stop, closed]))
    await tasks.enqueue({ key: id, volumes, run, findObstacle })
    return id
  }

  const commitImport = async (request: SetImport, signal: AbortSignal): Promise<ImportPlan> => {
    const { id } = request
    const names = request.volumes.map(({ name }) => name)
    // A full disk has to fail the import now, while it can be refused.
    await table.save()
    const view = await context.until(
      ({ state }) =>
        endedLeases.includes(id) ||
        names.every((name) => state.hosts.get(self)?.data.includes(copyName(name, 'incoming', id))),
      { what: 'the data of the archive', timeoutMs: OBSERVE_TIMEOUT_MS, signal },
    )
    if (endedLeases.includes(id))
      throw new SchedulerError('conflict', 'the connection to the command was lost; try again')
    const plan = planImport(view, request, table.now())
    const { handover, missing } = plan
    const waiting = listWaitingImports(view).filter(({ name }) => !names.includes(name))
    if (missing.length > 0) {
      const arrived = names.map((name) => ({
        name,
        id,
        generation: currentGeneration(view.state, [{ name }]),
      }))
      context.edit(() => ({ imports: [...waiting, ...arrived] }))
      await table.save()
    } else {
      context.edit(({ promotions = [] }) => ({
        imports: waiting,
        promotions: [...promotions, handover],
      }))
      await commitPromotion(context, handover).catch(() => {
        // As for a promotion, the decision stands, and the custodian repeats the commit.
      })
    }
    return plan
  }

  return {
    listSets: listVolumeSets,
    /** Resolves to the id of the export volume, once that has a consistent copy. */
    snapshot: (view: ClusterView, name: string, closed: AbortSignal): Promise<string> =>
      snapshot(view, { id: context.newId(), volumes: [name], peers: [] }, closed),
    snapshotSet: async (view: ClusterView, request: SetSnapshot, closed: AbortSignal) => {
      // Two hosts could queue two exports in different orders, and each would wait for the other.
      const rival = [...setSnapshots]
        .flatMap(({ volumes }) => volumes)
        .find((name) => request.volumes.includes(name))
      const obstacle = rival
        ? `another export is copying ${rival}; try again later`
        : findSnapshotObstacle(view, request)
      if (obstacle) throw toConflict(obstacle)
      setSnapshots.add(request)
      return snapshot(view, request, closed, (next) => findSnapshotObstacle(next, request)).finally(
        () => setSnapshots.delete(request),
      )
    },
    importSet: (view: ClusterView, request: SetImport, isDryRun = false) =>
      withRefusal(context, describeImport(request), async () => {
        announced = announced.filter(({ id }) => id !== request.id)
        const plan = planImport(view, request, table.now())
        if (isDryRun) announced = [...announced, request].slice(-MAX_ANNOUNCED)
        const { missing, earlier } =
          isDryRun || isAccepted(request.id)
            ? plan
            : await tasks.enqueue({
                key: request.id,
                volumes: volumeNames(plan.handover.volumes),
                run: (signal) => commitImport(request, signal),
              })
        return { missing, earlier: earlier.map(({ name, id }) => copyName(name, 'incoming', id)) }
      }),
    /** A command cannot clean up when it is killed or cut off, so it holds this open. */
    lease: async (id: string, closed: AbortSignal): Promise<undefined> => {
      await untilAborted(closed)
      const abandoned = announced.find((each) => each.id === id)
      if (abandoned)
        recordRefusal(
          context,
          describeImport(abandoned),
          'the command ended without sending a whole, valid archive',
        )
      endedLeases = [...endedLeases, id].slice(-MAX_ENDED_LEASES)
      context.wake()
    },
    /** Whether a command has left this copy behind, and no import needs it. */
    isAbandoned: (state: ClusterState, copy: string): boolean => {
      const { volume, role, id = '' } = parseCopyName(copy) ?? {}
      if ((role !== 'export' && role !== 'incoming') || !endedLeases.includes(id)) return false
      const { imports = [], promotions = [] } = context.own()
      const joined = [...promotions, ...state.custody.handovers].flatMap(
        ({ earlier = [] }) => earlier,
      )
      const isAwaited = [...imports, ...joined].some(
        (each) => each.id === id && each.name === volume,
      )
      return !isAwaited && !isAccepted(id) && !tasks.isActive(id)
    },
  }
}
