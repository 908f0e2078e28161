// Tells whether saved state is read on the machine that wrote it, or on a copy of its disk.
import { readFile } from 'node:fs/promises'
import * as v from 'valibot'
import { stableHash } from './hash.ts'

/** It is saved, so its field names are fixed. Each may be unknown. */
export const MachineSchema = v.object({
  /** A hash of the firmware's UUID, which a hypervisor renews for a clone. */
  hardware: v.optional(v.string()),
  name: v.optional(v.string()),
  address: v.optional(v.string()),
})

export type Machine = v.InferOutput<typeof MachineSchema>

const FIELDS = ['hardware', 'name', 'address'] as const

/** Whether anything that is known of both differs. */
export const hasChanged = (before: Machine | undefined, now: Machine): boolean =>
  FIELDS.some((field) => {
    const [old, current] = [before?.[field], now[field]]
    return old !== undefined && current !== undefined && old !== current
  })

export const isSameHardware = (before: Machine, now: Machine): boolean =>
  now.hardware !== undefined && before.hardware === now.hardware

/** Undefined on a machine without DMI, or for a user who may not read it. */
export const readHardwareId = (): Promise<string | undefined> =>
  readFile('/sys/class/dmi/id/product_uuid', 'utf8').then(stableHash, () => undefined)
