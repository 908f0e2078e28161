import type { CommandContext } from '../command.ts'
import { setHostDrained } from './follow-moves.ts'
import type { HostClient } from './host-client.ts'

/** Resolves to the exit code. */
export const drainHost = async (
  host: HostClient,
  name: string,
  withData: boolean | undefined,
  context: CommandContext,
): Promise<number> => {
  await setHostDrained(host, name, true, context)
  if (!withData) return 0
  const { moveAllData } = await import('../volumes/move-service.ts')
  return (await moveAllData(host, name, context)) ? 0 : 1
}
