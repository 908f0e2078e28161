// Up to 1.9.4. `up` left the folder of sent data open to the server's users.
import type { Docker } from '../../drivers/docker/client.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { hasPath } from '../mounts/existing-paths.ts'
import { MANAGED_ROOT, MANAGED_ROOT_MOUNTS } from '../mounts/managed-root.ts'
import { runWriter } from '../mounts/path-helper.ts'

/** Creates no folder. */
export const closeManagedRoot = async (docker: Docker, signal: AbortSignal): Promise<void> => {
  if (!(await hasPath(docker, MANAGED_ROOT))) return
  const script = embedScript('./close-managed-root.sh', import.meta.url)
  await runWriter(docker, { script, args: [MANAGED_ROOT], mounts: MANAGED_ROOT_MOUNTS }, signal)
}
