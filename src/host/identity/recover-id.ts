import { hasChanged, type Machine } from '../../lib/machine.ts'
import type { HostRecord } from '../../scheduler/state.ts'

export type IdEvidence = {
  hosts: ReadonlyMap<string, Pick<HostRecord, 'name' | 'machine'>>
  machine: Machine
  /** The id that a new host would get on this engine. Most hosts still have it. */
  engineId: string
  /** The ids of the hosts that are members on other machines now. */
  taken: ReadonlySet<string>
}

/** Finds a host that has lost its id among the records. A match by name counts only if it is unique. */
export const recoverHostId = ({ hosts, machine, engineId, taken }: IdEvidence): string => {
  const free = [...hosts].filter(([id]) => !taken.has(id))
  if (free.some(([id]) => id === engineId)) return engineId
  const [match, another] = free.filter(
    ([, host]) => host.name === machine.name && !hasChanged(host.machine, machine),
  )
  return match && !another ? match[0] : engineId
}
