// Up to 1.9.4. Such a command left the folders that it sent open to the host's users.
import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { closeManagedRoot } from '../../runtime/migrations/close-managed-root.ts'
import { MANAGED_ROOT } from '../../runtime/mounts/managed-root.ts'

export const closeSentFiles = (docker: Docker, log: Logger, signal: AbortSignal): Promise<void> =>
  closeManagedRoot(docker, signal).catch((error: unknown) => {
    if (!signal.aborted)
      log.warn({ error: describeError(error) }, `could not close ${MANAGED_ROOT} to other users`)
  })
