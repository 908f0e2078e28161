import { readPeers } from '../../cluster/partition/peers-file.ts'
import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { openTable, readTableFile } from '../../cluster/store/table-file.ts'
import type { IdentityStorage } from '../../host/identity/open-identity.ts'
import { removePath } from '../../lib/files.ts'
import { listDamagedFiles } from '../../lib/state-file.ts'
import { loadKnownPeers } from '../../network/tunnel/known-peers.ts'
import { openHostStore } from '../../runtime/replicas/host-store.ts'
import { SCHEDULER_RETENTION } from '../../scheduler/records/retention.ts'
import { keepUsableEntries } from '../../scheduler/records/usable-entries.ts'
import type { BootRecord } from '../node/boot.ts'
import {
  CLUSTER_STATE_FILE,
  HOOK_JOURNAL_FILE,
  REPLICA_EXITS_FILE,
  REPLICA_OUTCOMES_FILE,
  SAVED_LOGS_DIR,
  SERVICES_FILE,
  TUNNEL_PEERS_FILE,
} from '../node/paths.ts'

/** They describe the original's replicas. The clone's table may also have records that it wrote as the original. */
const INHERITED_FILES = [
  CLUSTER_STATE_FILE,
  REPLICA_EXITS_FILE,
  REPLICA_OUTCOMES_FILE,
  HOOK_JOURNAL_FILE,
  SAVED_LOGS_DIR,
]

export const openIdentityFiles = async (boot: BootRecord): Promise<IdentityStorage> => {
  const [store, file] = await Promise.all([
    openHostStore(SERVICES_FILE),
    readTableFile(CLUSTER_STATE_FILE, keepUsableEntries),
  ])
  return {
    store,
    file,
    openTable: (self) => openTable(file, self, { retention: SCHEDULER_RETENTION }),
    hasDamagedFiles: async () =>
      (await listDamagedFiles(STATE_DIR)).some(
        ({ path }) => path === SERVICES_FILE || path === CLUSTER_STATE_FILE,
      ),
    remembersPeers: async () =>
      Object.keys(await loadKnownPeers(TUNNEL_PEERS_FILE)).length > 0 ||
      (boot.reach === 'hosts' && (await readPeers()).some(({ addr }) => addr !== boot.serf_ip)),
  }
}

export const removeInheritedFiles = async (): Promise<void> => {
  for (const path of INHERITED_FILES) await removePath(path)
}
