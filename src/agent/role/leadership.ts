import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { findNewerLeader, nextLeaderEpoch } from '../../cluster/catalog/leader.ts'
import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import type { EmitEvent, EventRecord } from '../../events/bus/types.ts'
import { runOnEachChange } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { BootRecord } from '../node/boot.ts'
import { type SavedRole, saveRole } from '../node/saved-role.ts'

/** Tells everybody who leads a role, those too who have lost it. */
const EVENT = 'leader'
/** In this time whoever claims to lead has told so, unless that was on the other side of a cut. */
const TOLD_MS = 2_000

export type LeadershipOptions = {
  boot: BootRecord
  kept: SavedRole
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  /** Has this node claim to lead with this epoch; undefined: not any more. */
  update(epoch: number | undefined): NodeAdvertisement
  republish(facts: NodeAdvertisement): Promise<void>
  raise: EmitEvent
  records(): readonly EventRecord[]
  log: Logger
  signal: AbortSignal
}

/** The claim of this node to lead its role, which ends when somebody has a newer one. */
export const createLeadership = (options: LeadershipOptions) => {
  const { boot, kept, catalog, update, republish, raise, records, log, signal } = options
  const { id, name, role } = boot
  let own = kept.lead

  const claim = async (epoch: number | undefined): Promise<void> => {
    own = epoch
    await saveRole({ lead: epoch }).catch((error: unknown) => {
      log.warn({ error: describeError(error) }, 'a restart of this node will forget who leads')
    })
    await republish(update(epoch))
  }

  const tell = (leader: { id: string; name: string; epoch: number }): Promise<void> =>
    raise(EVENT, Buffer.from(JSON.stringify({ role, ...leader })), { origin: 'lead' })

  const isTold = (epoch: number): boolean =>
    records().some(
      (record) =>
        record.type === 'user' &&
        record.name === EVENT &&
        record.payload?.includes(`"epoch":${epoch}}`),
    )

  const giveWay = async (): Promise<void> => {
    if (own === undefined) return
    const newer = findNewerLeader({ id, role, epoch: own }, catalog.snapshot().members)
    if (!newer) return
    const { member, epoch } = newer
    log.info({ role, epoch }, `${member.name} leads ${role} now, and this node does not any more`)
    await claim(undefined)
    await pause(TOLD_MS, signal)
    if (signal.aborted || isTold(epoch)) return
    // After a cut neither has heard of the other's claim.
    await tell({ id: member.id, name: member.name, epoch }).catch((error: unknown) => {
      log.warn({ error: describeError(error) }, 'could not send the event "leader"')
    })
  }

  return {
    /** Resolves when the other members are told. */
    take: async (): Promise<{ role: string; epoch: number }> => {
      const epoch = nextLeaderEpoch(catalog.snapshot().members, Date.now())
      await claim(epoch)
      log.info({ role, epoch }, `this node leads ${role}`)
      await tell({ id, name, epoch })
      return { role, epoch }
    },
    run: (): Promise<void> => runOnEachChange(catalog.changes(signal), giveWay),
  }
}

export type Leadership = ReturnType<typeof createLeadership>
