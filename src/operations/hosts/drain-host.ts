import type { HostClient } from '../../connect/api/host-client.ts'
import type { StreamingContext } from '../context.ts'
import { setHostDrained } from './follow-moves.ts'

/** Resolves to the exit code. */
export const drainHost = async (
  host: HostClient,
  name: string,
  withData: boolean | undefined,
  context: StreamingContext,
): Promise<number> => {
  await setHostDrained(host, name, true, context)
  if (!withData) return 0
  const { moveAllData } = await import('../volumes/move-service.ts')
  return (await moveAllData(host, name, context)) ? 0 : 1
}
