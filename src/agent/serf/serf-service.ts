import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, chown, mkdir, readFile, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import {
  isConfigOfMember,
  parseKeyring,
  renderKeyring,
  renderSerfConfig,
  type SerfConfigInput,
} from '../../cluster/membership/serf-config.ts'
import { readFileIfExists, writeAtomic } from '../../lib/files.ts'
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
const S6_SERVICE = 'serf'

/**
 * Writes all files that Serf reads when it starts. s6 restarts Serf with their latest version, so
 * tags and keys survive a crash. Serf's uid can read them but not change them, and gets a copy of the
 * keys (base64, the primary first). Without keys, gossip is not encrypted.
 */
export const writeSerfFiles = async (
  input: Omit<SerfConfigInput, 'keyring_file'> & { keys: readonly string[] },
): Promise<void> => {
  const folder = dirname(SERF_CONFIG_FILE)
  await mkdir(folder, { recursive: true })
  // Serf must traverse the parent directory, where each file's own mode keeps it out.
  await chmod(RUN_DIR, 0o711)
  await chmod(folder, 0o750)
  await chown(folder, 0, SERF_UID)
  await writeAtomic(RPC_AUTH_FILE, input.rpcAuth, 0o600)
  const { keys, ...rest } = input
  const keyring = keys.length === 0 ? {} : { keyring_file: SERF_KEYRING_FILE }
  if (keys.length > 0) await writeKeys(keys)
  else await rm(KEYRING_FILE, { force: true })
  await writeAtomic(SERF_CONFIG_FILE, renderSerfConfig({ ...rest, ...keyring }), 0o640, SERF_UID)
}

/**
 * Stops Serf and removes its configuration if they belong to another member than `id`. Call it before
 * anything writes that file. The agent that gave up the name cannot do this itself: until it exits,
 * its components may write the file and start Serf again.
 */
export const discardFormerSerf = async (id: string | undefined): Promise<void> => {
  const config = await readFileIfExists(SERF_CONFIG_FILE)
  if (config === undefined || isConfigOfMember(config, id)) return
  await stopSerf()
  await rm(SERF_CONFIG_FILE)
}

export const hasSerfFiles = (): boolean => existsSync(SERF_CONFIG_FILE)

/** Writes the keys for Serf's next start. */
export const writeKeys = async (keys: readonly string[]): Promise<void> => {
  await writeAtomic(KEYRING_FILE, renderKeyring(keys), 0o600)
}

/** The keys that Serf has now, the primary first. Undefined if they cannot be read. */
export const readSerfKeys = async (): Promise<readonly string[] | undefined> =>
  parseKeyring(await readFileIfExists(SERF_KEYRING_FILE))

/** Starts Serf under s6. Does nothing if it is running. */
export const startSerf = async (): Promise<void> => {
  await controlService(S6_SERVICE, ['-u'])
}

/** Makes Serf leave the cluster, and keeps it down until it is started again. */
export const stopSerf = async (): Promise<void> => {
  await controlService(S6_SERVICE, ['-wD', '-T', '5000', '-d'], 8_000)
}

/** Kills Serf, which then does not leave the cluster. s6 restarts it. */
export const killSerf = async (): Promise<void> => {
  await controlService(S6_SERVICE, ['-k'])
}

/**
 * Identifies what listens on loopback at `port`. Children share the network, and one that took the
 * port while Serf was down would be sent the RPC key. Linux shows a process's open files only to
 * its own uid, so they are listed with Serf's uid.
 */
export const identifyListener = async (port: number): Promise<'serf' | 'nobody' | 'other'> => {
  const inode = findListenerInode(await readFile('/proc/net/tcp', 'utf8'), port)
  if (inode === undefined) return 'nobody'
  const pid = await readServiceState(S6_SERVICE, 'pid')
  if (!/^\d+$/.test(pid)) return 'other'
  const asSerfUser = ['-u', `${SERF_UID}`, '-g', `${SERF_UID}`, '-G', '']
  const openFiles = await run('s6-applyuidgid', [...asSerfUser, 'ls', '-l', `/proc/${pid}/fd`], {
    timeout: 5_000,
  })
  return openFiles.stdout.includes(`socket:[${inode}]`) ? 'serf' : 'other'
}

/** Finds the inode of the socket that listens on 127.0.0.1 at `port`. `text` is /proc/net/tcp. */
export const findListenerInode = (text: string, port: number): string | undefined => {
  const hex = port.toString(16).toUpperCase().padStart(4, '0')
  const listening = text
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , , state]) => state === '0A')
  const inodeAt = (address: string) =>
    listening.find(([, local]) => local === `${address}:${hex}`)?.[9]
  return inodeAt('0100007F') ?? inodeAt('00000000')
}
