import { DISK_FAULTS } from './disks.ts'
import { ENGINE_FAULTS } from './engine.ts'
import { FAILOVER_FAULTS } from './failover.ts'
import type { Kind } from './kind.ts'
import { MEMBERSHIP_FAULTS } from './membership.ts'
import { MOVE_FAULTS } from './moves.ts'
import { NETWORK_FAULTS } from './network.ts'
import { PLACEMENT_ACTIONS } from './placement.ts'
import { PLANNED_WORK_FAULTS } from './planned-work.ts'
import { POWER_FAULTS } from './power.ts'
import { PROCESS_FAULTS } from './processes.ts'
import { PROMOTION_FAULTS } from './promotions.ts'
import { RELEASE_ACTIONS } from './releases.ts'
import { SECRET_FAULTS } from './secret.ts'
import { VOLUME_FAULTS } from './volumes.ts'

export const KINDS: readonly Kind[] = [
  ...POWER_FAULTS,
  ...NETWORK_FAULTS,
  ...PROCESS_FAULTS,
  ...ENGINE_FAULTS,
  ...DISK_FAULTS,
  ...MEMBERSHIP_FAULTS,
  ...VOLUME_FAULTS,
  ...MOVE_FAULTS,
  ...PROMOTION_FAULTS,
  ...PLANNED_WORK_FAULTS,
  ...FAILOVER_FAULTS,
  ...SECRET_FAULTS,
  ...RELEASE_ACTIONS,
  ...PLACEMENT_ACTIONS,
]

/** Throws TypeError for an unknown name. */
export const selectKinds = (names: readonly string[]): Kind[] => {
  const known = KINDS.map(({ name }) => name)
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) {
    throw new TypeError(`there is no kind ${unknown}, only ${known.join(', ')}`)
  }
  return KINDS.filter(({ name }) => names.includes(name))
}
