import * as v from 'valibot'
import { createSerialQueue } from '../../lib/async.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { dictionary, IntegerSchema, partlyChecked } from '../../lib/json-schemas.ts'
import { MachineSchema } from '../../lib/machine.ts'
import { readStateFile, STATE_FORMAT, salvageWhole, writeStateFile } from '../../lib/state-file.ts'
import type { ExportAddresses } from '../../network/topology/router-context.ts'
import { withProxyUse } from '../migrations/proxy-use.ts'

const HostStoreSchema = v.object({
  format: v.literal(STATE_FORMAT),
  id: v.optional(v.pipe(v.string(), v.regex(/^[\w.-]{1,64}$/))),
  /** The machine on which the host ran last. */
  machine: v.optional(MachineSchema),
  /** Rises each time the host has moved to another machine. */
  generation: v.optional(v.pipe(IntegerSchema, v.minValue(0))),
  /**
   * - `unconfirmed`: the machine has changed, and the earlier one may still be a member.
   * - `clone`: it is.
   */
  standing: v.optional(v.picklist(['unconfirmed', 'clone'])),
  /** At the node's proxy, by service or role. */
  addresses: dictionary(v.string()),
  /** By service key. */
  linkAddresses: v.optional(dictionary(v.string())),
  exportAddresses: v.optional(partlyChecked<ExportAddresses>(dictionary(dictionary(v.unknown())))),
  usesProxy: v.optional(v.boolean()),
  /** Its last address in the cluster, for the time until Serf is up. */
  memberAddress: v.optional(v.string()),
})

/** What a host saves for itself: its identity in the cluster, and the addresses that it has assigned. */
export type HostStoreData = Omit<v.InferOutput<typeof HostStoreSchema>, 'format'>

export class HostStoreError extends SerfnodeError<'unavailable'> {}

/** A missing file counts as empty. */
export const openHostStore = async (path: string) => {
  const { content } = await readStateFile(path, salvageWhole(HostStoreSchema))
  let data: HostStoreData = withProxyUse(content ?? { addresses: {} })
  const enqueue = createSerialQueue()
  return {
    current: (): HostStoreData => data,
    /** Takes effect at once, and resolves when the change is on disk. */
    change: (changes: Partial<HostStoreData>): Promise<void> => {
      data = { ...data, ...changes }
      return enqueue(() => writeStateFile(path, { format: STATE_FORMAT, ...data }))
    },
  }
}

export type HostStore = Awaited<ReturnType<typeof openHostStore>>
