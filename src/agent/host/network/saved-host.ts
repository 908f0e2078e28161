import { salvageRecords } from '../../../cluster/store/stored-table.ts'
import { readJson } from '../../../lib/state-file.ts'
import type { SavedHost } from '../../../runtime/replicas/host-network.ts'
import { clusterNetworks } from '../../../scheduler/addresses/cluster-networks.ts'
import { createStateDecoder } from '../../../scheduler/records/state-reader.ts'
import { keepUsableEntries } from '../../../scheduler/records/usable-entries.ts'
import { CLUSTER_STATE_FILE } from '../../node/paths.ts'

/**
 * Undefined if the records are missing or damaged. It repairs nothing, because the node that this
 * one replaces may still write them.
 */
export const readSavedHost = async (): Promise<SavedHost | undefined> => {
  const read = await readJson(CLUSTER_STATE_FILE)
  if (!read || 'problem' in read) return undefined
  const table = salvageRecords(keepUsableEntries)(read.json)
  if (table !== read.json || typeof table?.by !== 'string') return undefined
  const { hosts, services, projects } = createStateDecoder()(table.records)
  const ranges = [
    ...[...clusterNetworks(services).values()].map(({ layout }) => layout.subnet),
    ...[...hosts.values()].flatMap(({ network }) => network?.routes ?? []),
  ]
  return { id: table.by, projects: projects.size, ranges }
}
