import * as v from 'valibot'
import type { TableEntry } from '../../cluster/store/entry.ts'
import { measureOverload } from '../../runtime/health/host-load.ts'

/** Of a host's record. The scheduler's codec is not loaded on every node. */
const OverloadedHostSchema = v.object({
  name: v.string(),
  member: v.string(),
  overload: v.string(),
})

/** `records` are those that hosts share. Any other node knows only the load of its own host. */
export const blameOverload = async (
  memberIds: readonly string[],
  records: readonly TableEntry[] = [],
  measure = measureOverload,
): Promise<string | undefined> => {
  for (const { key, value } of records) {
    const isOverloaded = key.startsWith('host/') && v.is(OverloadedHostSchema, value)
    if (isOverloaded && memberIds.includes(value.member)) return blame(value.name)
  }
  return (await measure()) && blame('this host')
}

const blame = (host: string): string => `${host} is overloaded, which can cause this`
