import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { OPEN_TO_HOSTS_FILE } from '../../cluster/secret/secret-file.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { pause } from '../../lib/time.ts'
import type { CommandContext } from '../command.ts'
import { isHostNode } from '../hosts/host-node.ts'
import { parseStatus } from '../node-status.ts'

const OPEN_MS = 90_000

/**
 * In the node of a host, which opens no port of its own until somebody asks for its token: makes other hosts reach it,
 * for good. Its services and their connections go on.
 */
export const openToHosts = async ({ env, runDir, err, signal }: CommandContext): Promise<void> => {
  if (!isHostNode(env) || env['SERFNODE_REACH']) return
  const status = async () => parseStatus(await readFileIfExists(join(runDir, 'status.json')))
  if ((await status())?.reach === 'hosts') return
  err.line('opening the ports of the cluster, so that other hosts can join')
  await writeFile(OPEN_TO_HOSTS_FILE, '')
  await promisify(execFile)('s6-svc', ['-r', '/run/service/agent'], { timeout: OPEN_MS })
  for (
    const until = performance.now() + OPEN_MS;
    performance.now() < until;
    await pause(100, signal)
  ) {
    signal.throwIfAborted()
    const { reach, phase } = (await status()) ?? {}
    if (reach === 'hosts' && phase === 'up') return
  }
}
