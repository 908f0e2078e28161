import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, chown, mkdir, readFile, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import {
  renderKeyring,
  renderSerfConfig,
  type SerfConfigInput,
} from '../../cluster/membership/serf-config.ts'
import { writeAtomic } from '../../lib/files.ts'
import {
  KEYRING_FILE,
  RPC_AUTH_FILE,
  RUN_DIR,
  SERF_CONFIG_FILE,
  SERF_KEYRING_FILE,
  SERF_UID,
} from '../node/paths.ts'
import { controlService, readServiceState } from '../node/s6.ts'

const run = promisify(execFile)
const SERF = 'serf'

/**
 * Writes everything that serf reads at its start. Its supervisor restarts serf with the last version of
 * these files, so tags and keys survive serf. Serf's uid can read them but not change them; of the keys
 * (base64, the one in use first) it gets a copy. Without keys, gossip is not encrypted.
 */
export const writeSerfFiles = async (
  facts: Omit<SerfConfigInput, 'keyring_file'> & { keys: readonly string[] },
): Promise<void> => {
  const folder = dirname(SERF_CONFIG_FILE)
  await mkdir(folder, { recursive: true })
  // serf has to pass through the folder above, where each file is closed to it by its own mode.
  await chmod(RUN_DIR, 0o711)
  await chmod(folder, 0o750)
  await chown(folder, 0, SERF_UID)
  await writeAtomic(RPC_AUTH_FILE, facts.rpcAuth, 0o600)
  const { keys, ...rest } = facts
  const ring = keys.length === 0 ? {} : { keyring_file: SERF_KEYRING_FILE }
  if (keys.length > 0) await writeKeys(keys)
  else await rm(KEYRING_FILE, { force: true })
  await writeAtomic(SERF_CONFIG_FILE, renderSerfConfig({ ...rest, ...ring }), 0o640, SERF_UID)
}

/** Whether serf's files are there; they are removed when the node's address has changed. */
export const hasSerfFiles = (): boolean => existsSync(SERF_CONFIG_FILE)

/** Writes the keys that serf starts with the next time. */
export const writeKeys = async (keys: readonly string[]): Promise<void> => {
  await writeAtomic(KEYRING_FILE, renderKeyring(keys), 0o600)
}

/** Starts serf under its supervisor; nothing happens when it runs. */
export const startSerf = async (): Promise<void> => {
  await controlService(SERF, ['-u'])
}

/** Lets serf leave the cluster, and keeps it down until it is started. */
export const stopSerf = async (): Promise<void> => {
  await controlService(SERF, ['-wD', '-T', '5000', '-d'], 8_000)
}

/** Ends a serf that does not answer; its supervisor starts it again. */
export const killSerf = async (): Promise<void> => {
  await controlService(SERF, ['-k'])
}

/**
 * Who listens on loopback at `port`: the serf of this node, nobody, or another program. Children share
 * the network, and one that took the port while serf was down would be given the key of the RPC. Linux
 * shows the open files of a process only to its own uid, so the look is made with serf's uid.
 */
export const identifyListener = async (port: number): Promise<'serf' | 'nobody' | 'other'> => {
  const inode = findListenerInode(await readFile('/proc/net/tcp', 'utf8'), port)
  if (inode === undefined) return 'nobody'
  const pid = await readServiceState(SERF, 'pid')
  if (!/^\d+$/.test(pid)) return 'other'
  const as = ['-u', `${SERF_UID}`, '-g', `${SERF_UID}`, '-G', '']
  const open = await run('s6-applyuidgid', [...as, 'ls', '-l', `/proc/${pid}/fd`], {
    timeout: 5_000,
  })
  return open.stdout.includes(`socket:[${inode}]`) ? 'serf' : 'other'
}

/** The inode of the socket that listens at `port` of 127.0.0.1; `text` is /proc/net/tcp. */
export const findListenerInode = (text: string, port: number): string | undefined => {
  const hex = port.toString(16).toUpperCase().padStart(4, '0')
  const listening = text
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , , state]) => state === '0A')
  const at = (address: string) => listening.find(([, local]) => local === `${address}:${hex}`)?.[9]
  return at('0100007F') ?? at('00000000')
}
