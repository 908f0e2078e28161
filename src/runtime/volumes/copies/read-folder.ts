// Looks at a folder of a host, through a read-only mount.

import { hasCause } from '../../../drivers/docker/causes.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { runAttachedHelper } from '../../attached-helper.ts'
import type { VolumeEngine } from './copy-volumes.ts'
import { FOLDER_PATH, toVolumeAccess } from './workspace.ts'

const TIMEOUT_MS = 1_800_000

export const FINGERPRINT = embedScript('./fingerprint.sh', import.meta.url)
const KIND = embedScript('./folder-kind.sh', import.meta.url)

/** `linked`: one of its mounted parts is behind a symbolic link. */
export type FolderKind = 'folder' | 'empty' | 'file' | 'special' | 'linked' | 'missing'

export const readFolderKind = async (
  engine: VolumeEngine,
  folder: string,
  parts: readonly string[],
  signal: AbortSignal,
): Promise<FolderKind> =>
  ((await runOnFolder(engine, folder, [KIND, ...parts], signal)) ?? 'missing') as FolderKind

/** Undefined if the folder is gone. */
export const readFingerprint = (engine: VolumeEngine, folder: string, signal: AbortSignal) =>
  runOnFolder(engine, folder, [FINGERPRINT], signal)

const runOnFolder = async (
  { docker, image }: VolumeEngine,
  folder: string,
  [script, ...args]: readonly [string, ...string[]],
  signal: AbortSignal,
): Promise<string | undefined> => {
  const host = { ...toVolumeAccess({ folder }), CapAdd: ['DAC_OVERRIDE'] }
  const command = ['sh', '-ec', script, 'sh', FOLDER_PATH, ...args]
  const spec = { purpose: 'copy', image, command, host }
  try {
    return (await runAttachedHelper(docker, spec, deadlineSignal(TIMEOUT_MS, signal))).trim()
  } catch (error) {
    if (hasCause(error, 'no-bind-source')) return undefined
    throw error
  }
}
