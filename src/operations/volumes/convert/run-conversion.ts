// Has the folder's host make the copy, and shows how far it is.

import { createHostClient, type HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { createProgress, type Progress } from '../../../lib/terminal/progress.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import {
  type ConversionRequest,
  type FolderConversion,
  folderName,
} from '../../../spec/service/folder-conversion.ts'
import { formatSize } from '../../../spec/units.ts'
import type { OperationContext } from '../../context.ts'
import type { HostAccess } from '../host-access.ts'

const INSTALL_TIMEOUT_MS = 600_000

/** Resolves when `local`, which gets the next `up`, knows that the volume is complete. */
export const runConversion = async (
  local: HostClient,
  access: HostAccess,
  request: ConversionRequest,
  context: OperationContext,
): Promise<void> => {
  const [progress, ended] = [createProgress(context.err), new AbortController()]
  const signal = AbortSignal.any([context.signal, ended.signal])
  const follow = (until: AbortSignal) =>
    untilInstalled(createHostClient(local.docker, local.id, until), request.id, progress)
  try {
    await Promise.race([
      access.connect(signal).post('/v1/volumes/convert', request),
      follow(signal),
    ])
    ended.abort()
    await follow(deadlineSignal(INSTALL_TIMEOUT_MS, context.signal))
  } catch (error) {
    context.signal.throwIfAborted()
    const prefix = commandPrefix(context)
    throw new CommandError(
      'failed',
      `convert ${folderName(request)}: ${describeError(error, prefix)}`,
      {
        hint: `the folder is unchanged; see its services with ${prefix} ps, and repeat the command`,
      },
    )
  } finally {
    ended.abort()
    progress.done()
  }
}

const untilInstalled = async (node: HostClient, id: string, progress: Progress): Promise<void> => {
  for await (const { custody } of node.watch('/v1/hosts')) {
    const conversion = custody?.conversions?.find((each) => each.id === id)
    const handover = custody?.handovers.find((each) => each.id === id)
    if (handover?.installed) return
    const error = conversion?.error ?? handover?.error
    if (error) throw new CommandError('failed', error, { steps: handover?.steps })
    if (conversion) progress.update(`${folderName(conversion)}: ${describePhase(conversion)}`)
  }
  throw new CommandError('failed', 'gave up waiting for the volume')
}

const describePhase = ({ phase, copied_bytes = 0, total_bytes }: FolderConversion): string => {
  if (phase === 'stopping') return 'stopping its services, and copying the last changes'
  if (phase !== 'copying') return 'naming the volume'
  if (total_bytes === undefined) return 'measuring'
  return copied_bytes === total_bytes
    ? 'waiting for jobs that use it'
    : `copied ${formatSize(copied_bytes)} of ${formatSize(total_bytes)}`
}
