// Looks at a folder of a host, through a read-only mount.
import { hasCause } from '../../../drivers/docker/causes.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { runAttachedHelper } from '../../attached-helper.ts'
import type { VolumeEngine } from './copy-volumes.ts'
import { FOLDER_PATH, toVolumeAccess } from './workspace.ts'

const TIMEOUT_MS = 1_800_000

/** Any change of a file changes its ctime. Unlike a comparison of times, this needs no steady clock. */
export const FINGERPRINT = `find ${FOLDER_PATH} -printf '%C@ %s %P\\0' | sha256sum | head -c 32`

const KIND = `cd ${FOLDER_PATH} 2>/dev/null || { [ -f ${FOLDER_PATH} ] && echo file || echo special; exit; }
for part; do [ "$(realpath -qe "./$part")" = "$PWD/$part" ] || { echo linked; exit; }; done
[ -n "$(find . -mindepth 1 -print -quit)" ] && echo folder || echo empty`

/** `linked`: one of its mounted parts is behind a symbolic link. */
export type FolderKind = 'folder' | 'empty' | 'file' | 'special' | 'linked' | 'missing'

export const readFolderKind = async (
  engine: VolumeEngine,
  folder: string,
  parts: readonly string[],
  signal: AbortSignal,
): Promise<FolderKind> =>
  ((await runOnFolder(engine, folder, [KIND, 'sh', ...parts], signal)) ?? 'missing') as FolderKind

/** Undefined if the folder is gone. */
export const readFingerprint = (engine: VolumeEngine, folder: string, signal: AbortSignal) =>
  runOnFolder(engine, folder, [FINGERPRINT], signal)

const runOnFolder = async (
  { docker, image }: VolumeEngine,
  folder: string,
  args: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> => {
  const host = { ...toVolumeAccess({ folder }), CapAdd: ['DAC_OVERRIDE'] }
  const spec = { purpose: 'copy', image, command: ['sh', '-ec', ...args], host }
  try {
    return (await runAttachedHelper(docker, spec, deadlineSignal(TIMEOUT_MS, signal))).trim()
  } catch (error) {
    if (hasCause(error, 'no-bind-source')) return undefined
    throw error
  }
}
