import { join } from 'node:path'
import { readFileIfExists } from '../../lib/files.ts'
import type { AgentContext } from '../api/agent-client.ts'
import { matchesContainerId } from './nodes.ts'

/** Whether `target` is the local node's name, member id, container name or container id. */
export const isLocalNode = async (
  target: string | undefined,
  { runDir }: AgentContext,
): Promise<boolean> => {
  if (target === undefined) return true
  const read = async (file: string): Promise<Record<string, unknown>> =>
    JSON.parse((await readFileIfExists(join(runDir, file))) ?? '{}')
  const [{ id, name }, container] = await Promise.all([read('boot.json'), read('own.json')])
  if (target === id || target === name || `/${target}` === container['Name']) return true
  return matchesContainerId(target, `${container['Id']}`)
}
