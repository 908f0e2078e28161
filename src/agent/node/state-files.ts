// Every file in which a node keeps state, and the warnings about those that were damaged.
import { basename } from 'node:path'
import { PEERS_FILE } from '../../cluster/partition/peers-file.ts'
import { SECRET_FILE, STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { type DamagedFile, listDamagedFiles, onDamagedFile } from '../../lib/state-file.ts'
import {
  BOOT_FILE,
  CHILD_EXITS_FILE,
  CHILD_RESTARTS_FILE,
  CLUSTER_STATE_FILE,
  HOOK_JOURNAL_FILE,
  HOST_SETTINGS_FILE,
  IMAGE_NAMES_FILE,
  KV_FILE,
  OWN_INSPECT_FILE,
  OWNED_IMAGES_FILE,
  REPLICA_EXITS_FILE,
  REPLICA_OUTCOMES_FILE,
  REPLICA_RESTARTS_FILE,
  ROLE_FILE,
  RUN_DIR,
  SERVICES_FILE,
  TUNNEL_PEERS_FILE,
} from './paths.ts'

const REFILLED = 'other nodes fill it again'

/** By path: what the loss of the file means for the user. */
export const STATE_FILES: Readonly<Record<string, string>> = {
  [`${STATE_DIR}/${SECRET_FILE}`]: 'the secret came from the token or from another node',
  [`${STATE_DIR}/${PEERS_FILE}`]: 'if this node finds no member, give it a PEER',
  [`${STATE_DIR}/address.json`]: 'the node looks up the address of its host again',
  [`${STATE_DIR}/address-choice.json`]:
    'check the address of this host, which the command host address shows',
  [KV_FILE]: `${REFILLED}; keys that only this node had are lost`,
  [CLUSTER_STATE_FILE]:
    'other hosts fill it again; without one, repeat up for each project that ps lacks',
  [SERVICES_FILE]: "the host's id is recovered from its records",
  [TUNNEL_PEERS_FILE]: REFILLED,
  [HOST_SETTINGS_FILE]: "the settings are recovered from the host's records",
  [REPLICA_EXITS_FILE]: 'replicas that have ended stay so',
  [REPLICA_OUTCOMES_FILE]: "which replicas have ended is recovered from the host's record",
  [HOOK_JOURNAL_FILE]: 'the post_start hooks of running replicas may run again',
  [IMAGE_NAMES_FILE]: 'an image that you pulled here and have not deployed needs up --pull always',
  [OWNED_IMAGES_FILE]:
    'the images that up has built or pulled here so far stay; remove them with docker rmi',
  [CHILD_EXITS_FILE]: 'children that look finished stay so; start one with docker start',
  [CHILD_RESTARTS_FILE]: 'the restarts of children count from 0 again',
  [REPLICA_RESTARTS_FILE]: 'the restarts of replicas count from 0 again',
  [ROLE_FILE]: 'if this node led its role or was drained, repeat the command lead or drain',
  [BOOT_FILE]: 'this node has joined as a new member',
  [OWN_INSPECT_FILE]: 'the Docker engine fills it again',
}

const WARNING_TTL_MS = 24 * 3_600_000
/** Only while there is a warning, which ends when the user deletes the copy. */
const RECHECK_MS = 5_000
const IDLE_MS = 2 ** 31 - 1

const describeDamage = ({ path, copy }: DamagedFile): string => {
  const effect = STATE_FILES[path] ?? REFILLED
  return copy === undefined
    ? `${path} is damaged and cannot be set aside, so check the disk: ${effect}`
    : `${path} was damaged, and is set aside as ${basename(copy)}: ${effect}`
}

/** The files that could not be renamed, and so are not found on the disk. */
const unmoved = new Map<string, DamagedFile>()

/** Call this before the first state file is read. Returns how to stop it. */
export const logDamagedFiles = (log: Pick<Logger, 'warn'>): (() => void) =>
  onDamagedFile((file, cause) => {
    log.warn({ cause }, describeDamage(file))
    if (file.copy === undefined) unmoved.set(file.path, file)
  })

/** Reports a warning for each damaged file, for a day or until its copy is deleted. Ends on abort. */
export const followDamageWarnings = async (
  report: (warnings: string[]) => void,
  signal: AbortSignal,
  folders = [STATE_DIR, RUN_DIR],
): Promise<void> => {
  const wake = createWaker()
  const unsubscribe = onDamagedFile(wake.now)
  while (!signal.aborted) {
    const copies = (await Promise.all(folders.map(listDamagedFiles))).flat()
    const recent = [...copies, ...unmoved.values()].filter(
      ({ at }) => at > Date.now() - WARNING_TTL_MS,
    )
    const latest = new Map(recent.map((file) => [file.path, file]))
    report([...latest.values()].map(describeDamage))
    await wake.next(latest.size > 0 ? RECHECK_MS : IDLE_MS, signal)
  }
  unsubscribe()
}
