import { join } from 'node:path'
import { connectSerf, type SerfConnection } from '../drivers/serf/client.ts'
import { CommandError } from '../lib/command-error.ts'
import { readFileIfExists } from '../lib/files.ts'
import type { ConnectContext } from './context.ts'

const SERF_DOWN_HINT = [
  {
    text: 'serf may still be starting, or the node is waiting for the token of its cluster; see',
    command: 'serfnode logs',
  },
]

/** What the local node recorded about itself at startup; empty if it has not got that far. */
export const readBootFile = async (
  runDir: string,
): Promise<{ id?: string; rpcAuth?: string; rpc_port?: number; reach?: string }> =>
  JSON.parse((await readFileIfExists(join(runDir, 'boot.json'))) ?? '{}')

/** Connects to the local node's Serf. Rejects with CommandError `failed` if it is down. */
export const openSerf = async ({
  runDir,
  env,
  signal,
}: Pick<ConnectContext, 'runDir' | 'env' | 'signal'>): Promise<SerfConnection> => {
  const boot = await readBootFile(runDir)
  const authKey = (await readFileIfExists(join(runDir, 'rpc-auth')))?.trim() ?? boot.rpcAuth ?? ''
  const port = Number(boot.rpc_port ?? env['RPC_PORT'] ?? 7373)
  try {
    return await connectSerf({ port, authKey, signal })
  } catch (cause) {
    throw new CommandError('failed', 'query serf', { cause, hint: SERF_DOWN_HINT })
  }
}
