import type { CommandContext } from '../../cli/command.ts'
import type { HostClient } from '../../connect/api/host-client.ts'
import { setHostDrained } from './follow-moves.ts'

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
