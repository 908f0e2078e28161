// A host that takes part in an export or an import.

import { randomBytes } from 'node:crypto'
import { removeWithHelpers } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { toTransferId } from '../../../spec/service/volume-copies.ts'
import type { HostAccess } from '../host-access.ts'

export const newTransferId = (): string => toTransferId(Date.now(), randomBytes(2).toString('hex'))

/** Once `ended` aborts or this process dies, the host deletes the copies of `id` that it has not imported. */
export const leaseCopies = (access: HostAccess, id: string, ended: AbortSignal): void =>
  void access
    .connect(ended)
    .post('/v1/volumes/lease', { id })
    .catch(() => {
      // The request always ends by an abort. If it fails earlier, `discardCopies` still cleans up.
    })

/** `volume ls` lists what could not be removed. */
export const discardCopies = async (
  { docker }: HostAccess,
  names: readonly string[],
): Promise<void> =>
  void (await Promise.allSettled(names.map((name) => removeWithHelpers(docker, name))))
