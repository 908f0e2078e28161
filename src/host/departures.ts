// Tells the rest of a node which hosts are gone for good, so that nothing reports or awaits them.

import type { Catalog } from '../cluster/catalog/catalog.ts'
import { STATE_TABLE } from '../cluster/catalog/tags.ts'
import type { DepartureTest } from '../cluster/partition/departed-members.ts'
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { isDepartedMember } from '../scheduler/departed-hosts.ts'
import type { ClusterState } from '../scheduler/state.ts'

export type DepartureActions = {
  /** Keeps the members that pass the test out of partitions, joins and key rotations. */
  setDeparted(hasDeparted: DepartureTest): void
  /** Makes Serf list a failed member as left, on all nodes. */
  forceLeave(memberId: string): Promise<void>
}

type DeparturesOptions = DepartureActions & { catalog: Pick<Catalog, 'snapshot'>; log: Logger }

/** Returns the function to call with each new state, and whenever the members have changed. */
export const createDepartures = ({ catalog, setDeparted, forceLeave, log }: DeparturesOptions) => {
  const requested = new Set<string>()

  /** Nodes that are no hosts have no records, and learn of a departure only in this way. */
  const announce = async (id: string): Promise<void> => {
    if (requested.has(id)) return
    requested.add(id)
    try {
      await forceLeave(id)
    } catch (error) {
      log.debug({ member: id, error: describeError(error) }, 'could not mark a member as left')
    } finally {
      requested.delete(id)
    }
  }

  return (state: ClusterState): void => {
    if (state.hostSpecs.size === 0) return
    const hasDeparted: DepartureTest = ({ id, tags }) =>
      isDepartedMember(state, { id, host: tags[STATE_TABLE] })
    setDeparted(hasDeparted)
    const { members, stale } = catalog.snapshot()
    for (const member of stale ? [] : members) {
      if (member.status === 'failed' && hasDeparted(member)) void announce(member.id)
    }
  }
}
