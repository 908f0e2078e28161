import type { Docker } from '../../drivers/docker/client.ts'
import { hasPath } from './existing-paths.ts'
import { runWriter } from './path-helper.ts'

/** Where a host keeps the data folders that were deployed from another machine. */
export const MANAGED_ROOT = '/srv/serfnode'

export const MANAGED_ROOT_MOUNTS = { Binds: [`${MANAGED_ROOT}:${MANAGED_ROOT}`] }

/** The files below $1 keep a laptop's modes and owners, so this folder alone keeps a server's users out. */
export const CLOSE_ROOT = 'chown "$(id -u):$(id -g)" "$1"; chmod 700 "$1"'

/** For a folder that a command of an older version has left open. Creates none. */
export const closeManagedRoot = async (docker: Docker, signal: AbortSignal): Promise<void> => {
  if (!(await hasPath(docker, MANAGED_ROOT))) return
  const helper = { script: CLOSE_ROOT, args: [MANAGED_ROOT], mounts: MANAGED_ROOT_MOUNTS }
  await runWriter(docker, helper, signal)
}
