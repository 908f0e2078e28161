// The host of a folder drives its conversion. Any failure before the phase `committing`, and the end of
// the command, start the services on the folder again. From then on it can only be finished.

import { describeError } from '../../../lib/errors.ts'
import { projectOfKey, toServiceKey } from '../../../lib/replica-key.ts'
import { listUsers } from '../../../scheduler/custody/data-unit.ts'
import { currentGeneration, findHolder } from '../../../scheduler/custody/handovers.ts'
import { SchedulerError } from '../../../scheduler/desired-state.ts'
import { getRecord, updateRecord } from '../../../scheduler/records/define-record.ts'
import { conversionCodec, handoverCodec } from '../../../scheduler/records/kinds.ts'
import type { Slot } from '../../../scheduler/slots.ts'
import { hostName } from '../../../scheduler/state.ts'
import type { ClusterView } from '../../../scheduler/view.ts'
import {
  type ConversionRequest,
  type FolderConversion,
  folderName,
  isConverting,
  listFolderMounts,
} from '../../../spec/service/folder-conversion.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import { type CustodyContext, untilNoneRuns } from '../custody-context.ts'
import { withRefusal } from '../refusals.ts'
import type { createVolumeTasks } from '../volume-tasks.ts'
import { isVolumeKnown, planConversion } from './plan-conversion.ts'

export const createConversionRequests = (
  context: CustodyContext,
  tasks: ReturnType<typeof createVolumeTasks>,
) => {
  const { self, table } = context
  const prepare = (view: ClusterView, request: ConversionRequest): FolderConversion => {
    const plan = planConversion(view, request)
    if (request.dry_run) return plan
    if (plan.host !== self)
      throw new SchedulerError('conflict', `the folder is on ${hostName(view.state, plan.host)}`)
    if (tasks.isBusy(plan.volume))
      throw new SchedulerError('conflict', `${plan.volume} is busy; try again later`)
    return plan
  }
  return {
    /** Resolves when the copy is complete. Its handover follows. */
    convert: async (view: ClusterView, request: ConversionRequest, closed: AbortSignal) => {
      const plan = withRefusal(context, `convert ${folderName(request)}`, () =>
        prepare(view, request),
      )
      if (request.dry_run) return plan
      const { id, volume } = plan
      updateRecord(table, conversionCodec, volume, plan)
      const run = (stop: AbortSignal) => copyFolder(context, plan, AbortSignal.any([stop, closed]))
      await tasks.enqueue({ key: id, volumes: [volume], run })
      return plan
    },
    /** The record stays for as long as there is a volume that `up` must refuse. */
    cancelConversion: ({ state }: ClusterView, volume: string): undefined =>
      withRefusal(context, `cancel the conversion to ${volume}`, (): undefined => {
        const conversion = state.custody.conversions.get(volume)
        if (!conversion) throw new SchedulerError('not-found', `${volume} was never a folder`)
        if (isConverting(conversion) && state.hosts.has(conversion.host))
          throw new SchedulerError('conflict', 'it is still under way; interrupt its command first')
        const keys = listUsers(state, [{ name: volume }])
        const users = keys.map((key) => key.split('/')[1])
        if (users.length > 0)
          throw new SchedulerError(
            'conflict',
            `${volume} is in use, and the folder lacks what was written since`,
            {
              steps: [
                {
                  text: 'to cancel all the same, first take its users offline',
                  command: `serfnode down ${users.join(' ')} -p ${projectOfKey(keys[0] ?? '')}`,
                },
              ],
            },
          )
        const cancelled = {
          ...conversion,
          phase: 'failed',
          error: 'a user has cancelled the conversion',
        } as const
        updateRecord(
          table,
          conversionCodec,
          volume,
          isVolumeKnown(state, volume) ? cancelled : undefined,
        )
      }),
    /** Commits complete copies, and gives up those that a restart has cut short. Returns when to call it again. */
    resumeConversions: (view: ClusterView): number[] =>
      [...view.state.custody.conversions.values()].flatMap((conversion) => {
        const { id, host, volume, phase } = conversion
        if (host !== self || !isConverting(conversion) || tasks.isActive(id)) return []
        if (phase === 'committing')
          return tasks.offer(
            { key: id, volumes: [volume], run: () => commit(context, view, conversion) },
            ({ text }) => update(context, conversion, { error: text }),
          )
        const error = `${hostName(view.state, self)} or its node has restarted`
        update(context, conversion, { phase: 'failed', error })
        return []
      }),
  }
}

const update = (
  { table }: CustodyContext,
  { id, volume }: FolderConversion,
  changes: Partial<FolderConversion>,
): void => {
  const current = getRecord(table, conversionCodec, volume)
  if (current?.id === id) updateRecord(table, conversionCodec, volume, { ...current, ...changes })
}

const copyFolder = async (
  context: CustodyContext,
  plan: FolderConversion,
  signal: AbortSignal,
): Promise<void> => {
  const { table, driver } = context
  const isUser = ({ serviceKey, service }: Slot): boolean =>
    projectOfKey(serviceKey) === plan.project && listFolderMounts(service.spec, plan).length > 0
  const stopUsers = async (): Promise<void> => {
    const isJob = (slot: Slot): boolean => slot.run !== undefined && isUser(slot)
    await untilNoneRuns(context, isJob, { what: 'a job that uses the folder', signal })
    update(context, plan, { phase: 'stopping' })
    await table.save()
    await untilNoneRuns(context, isUser, { what: 'the services to stop', signal })
  }
  const onProgress = (copied_bytes: number, total_bytes: number): void =>
    update(context, plan, { copied_bytes, total_bytes })
  try {
    await table.save()
    const fingerprint = await driver.copyFolder(plan, { stopUsers, onProgress }, signal)
    signal.throwIfAborted()
    update(context, plan, { phase: 'committing', fingerprint })
  } catch (error) {
    const reason = signal.aborted ? 'the conversion was interrupted' : describeError(error)
    update(context, plan, { phase: 'failed', error: reason })
    await driver.remove(copyName(plan.volume, 'incoming', plan.id)).catch(() => {
      // The custodian tries again.
    })
    throw new SchedulerError('conflict', reason)
  }
}

/** The copy gets its name as an import does. */
const commit = async (
  context: CustodyContext,
  { state }: ClusterView,
  conversion: FolderConversion,
): Promise<void> => {
  const { table, self } = context
  const { id, project, volume: name, mounts } = conversion
  const volumes = [{ name, service: toServiceKey(project, mounts[0]?.service ?? '') }]
  await table.save()
  updateRecord(table, handoverCodec, id, {
    id,
    volumes,
    generation: currentGeneration(state, volumes) + 1,
    from: findHolder(state, name) ?? self,
    to: self,
    at: table.now(),
    via: 'import',
  })
  update(context, conversion, { phase: 'done', error: undefined })
}
