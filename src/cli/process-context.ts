import { existsSync } from 'node:fs'
import { chooseCluster } from '../connect/clusters/choose-cluster.ts'
import type { OpenClusterSession } from '../connect/clusters/cluster-session.ts'
import type { ConnectedEngine } from '../connect/engine/connect.ts'
import type { EngineChoice } from '../drivers/docker/endpoint/resolve.ts'
import { createScreen } from '../lib/terminal/screen.ts'
import { isInImage } from '../operations/installed-files.ts'
import type { ProcessContext } from './command.ts'

/** The node's runtime files. The image's entry point creates the folder when it starts a node. */
const RUN_DIR = '/run/serfnode'

/** The context of the real process. Close it when the command has finished. */
export const createProcessContext = (
  signal: AbortSignal,
): ProcessContext & { close: () => Promise<void> } => {
  const { env, stdin, stdout, stderr } = process
  let opening: Promise<ConnectedEngine> | undefined
  let session: OpenClusterSession | undefined
  const isSilent = process.argv.includes('__complete')
  const closed = new AbortController()

  const open = async (choice: EngineChoice, env: NodeJS.ProcessEnv): Promise<ConnectedEngine> => {
    const { openEngine, localRegistryLogins, resolveEngineAddress } = await import(
      '../connect/engine/connect.ts'
    )
    return openEngine(await resolveEngineAddress({ engine: choice, env }), {
      logins: localRegistryLogins(env),
      signal: AbortSignal.any([signal, closed.signal]),
      quiet: isSilent,
    })
  }

  return {
    env,
    cwd: process.cwd(),
    stdin,
    out: createScreen(stdout, env),
    err: createScreen(stderr, env),
    signal,
    // True even before the agent is up; otherwise the command would act on other nodes of the
    // engine.
    inNode: existsSync(RUN_DIR) && isInImage(),
    runDir: RUN_DIR,
    docker: async (choice, commandEnv) => {
      opening ??= open(choice, commandEnv)
      return (await opening).docker
    },
    findCluster: async (choice, context) => {
      const name = await chooseCluster(choice, context)
      if (name === undefined) return undefined
      const { openClusterSession } = await import('../connect/clusters/cluster-session.ts')
      const mayPrompt = !isSilent && Boolean(stdin.isTTY || stderr.isTTY || env['SSH_ASKPASS'])
      session = openClusterSession(name, { ...context, signal }, { mayPrompt, isSilent })
      return session
    },
    close: async () => {
      // Abort an ssh login that is still in progress.
      closed.abort()
      const opened = await opening?.catch(() => undefined)
      await Promise.all([opened?.close(), session?.close()])
    },
  }
}
