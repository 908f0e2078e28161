import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { OPEN_TO_HOSTS_FILE } from '../../cluster/secret/secret-file.ts'
import { isHostNode } from '../../connect/nodes/find-host.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { pollUntil } from '../../lib/time.ts'
import { parseStatus } from '../../views/node-status.ts'
import type { OperationContext } from '../context.ts'

const OPEN_TIMEOUT_MS = 90_000

/**
 * A host's node publishes no cluster ports until its token is requested. This makes it reachable
 * from other hosts permanently, without interrupting its services or their connections.
 */
export const openToHosts = async ({
  env,
  runDir,
  err,
  signal,
}: OperationContext): Promise<void> => {
  if (!isHostNode(env) || env['SERFNODE_REACH']) return
  const readStatus = async () => parseStatus(await readFileIfExists(join(runDir, 'status.json')))
  if ((await readStatus())?.reach === 'hosts') return
  err.line('opening the ports of the cluster, so that other hosts can join')
  await writeFile(OPEN_TO_HOSTS_FILE, '')
  await promisify(execFile)('s6-svc', ['-r', '/run/service/agent'], { timeout: OPEN_TIMEOUT_MS })
  const isOpen = async (): Promise<boolean> => {
    const { reach, phase } = (await readStatus()) ?? {}
    return reach === 'hosts' && phase === 'up'
  }
  await pollUntil(isOpen, { timeoutMs: OPEN_TIMEOUT_MS, intervalMs: 100, signal })
  signal.throwIfAborted()
}
