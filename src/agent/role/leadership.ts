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

/** Announces a role's leader to all members, including the one that has lost the lead. */
const LEADER_EVENT = 'leader'
/** A new leader's event arrives within this time, unless it was sent during a partition. */
const ANNOUNCEMENT_WAIT_MS = 2_000

type LeadershipOptions = {
  boot: BootRecord
  savedRole: SavedRole
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  /** Sets the leader epoch of this node's claim, or withdraws the claim with undefined. */
  update(epoch: number | undefined): NodeAdvertisement
  republish(advertisement: NodeAdvertisement): Promise<void>
  raise: EmitEvent
  history(): readonly EventRecord[]
  log: Logger
  signal: AbortSignal
}

/** Manages this node's claim to lead its role, which ends when another node has a newer one. */
export const createLeadership = (options: LeadershipOptions) => {
  const { boot, savedRole, catalog, update, republish, raise, history, log, signal } = options
  const { id, name, role } = boot
  let claimedEpoch = savedRole.lead

  const claim = async (epoch: number | undefined): Promise<void> => {
    claimedEpoch = epoch
    await saveRole({ lead: epoch, machine: savedRole.machine }).catch((error: unknown) => {
      log.warn(
        { error: describeError(error) },
        'could not save the leader claim: a restart of this node will forget it',
      )
    })
    await republish(update(epoch))
  }

  const announce = (leader: { id: string; name: string; epoch: number }): Promise<void> =>
    raise(LEADER_EVENT, Buffer.from(JSON.stringify({ role, ...leader })), { origin: 'lead' })

  const wasAnnounced = (epoch: number): boolean =>
    history().some(
      (record) =>
        record.type === 'user' &&
        record.name === LEADER_EVENT &&
        record.payload?.includes(`"epoch":${epoch}}`),
    )

  const yieldToNewerLeader = async (): Promise<void> => {
    if (claimedEpoch === undefined) return
    const newer = findNewerLeader({ id, role, epoch: claimedEpoch }, catalog.snapshot().members)
    if (!newer) return
    const { member, epoch } = newer
    log.info({ role, epoch }, `${member.name} leads ${role} now, and this node does not any more`)
    await claim(undefined)
    await pause(ANNOUNCEMENT_WAIT_MS, signal)
    if (signal.aborted || wasAnnounced(epoch)) return
    // After a partition, neither side has received the other's event.
    await announce({ id: member.id, name: member.name, epoch }).catch((error: unknown) => {
      log.warn({ error: describeError(error) }, 'could not send the event "leader"')
    })
  }

  return {
    /** Takes the lead, and resolves when that has been announced. */
    take: async (): Promise<{ role: string; epoch: number }> => {
      const epoch = nextLeaderEpoch(catalog.snapshot().members, Date.now())
      await claim(epoch)
      log.info({ role, epoch }, `this node leads ${role}`)
      await announce({ id, name, epoch })
      return { role, epoch }
    },
    run: (): Promise<void> => runOnEachChange(catalog.changes(signal), yieldToNewerLeader),
  }
}
