import { existsSync } from 'node:fs'
import type { EngineChoice } from '../drivers/docker/endpoint/resolve.ts'
import type { ProcessContext } from './command.ts'
import { defaultSocketPath } from './engine/choice.ts'
import type { EngineConnection } from './engine/connect.ts'
import { createScreen } from './output/screen.ts'

/** The node's run-time files; the image's entry makes the folder when it starts a node. */
const RUN_DIR = '/run/serfnode'
const ENTRY = '/usr/lib/serfnode/entry'

/** The surroundings of a real command line. To be closed when it has ended. */
export const createProcessContext = (
  signal: AbortSignal,
): ProcessContext & { close: () => Promise<void> } => {
  const { env, stdin, stdout, stderr } = process
  let opening: Promise<EngineConnection> | undefined
  const closed = new AbortController()

  const open = async (choice: EngineChoice): Promise<EngineConnection> => {
    const { resolveEngine } = await import('../drivers/docker/endpoint/resolve.ts')
    const { address } = await resolveEngine(choice, env, () => defaultSocketPath(env))
    const { openEngine, localRegistryLogins: ownLogins } = await import('./engine/connect.ts')
    return openEngine(address, {
      logins: ownLogins(env),
      signal: AbortSignal.any([signal, closed.signal]),
      quiet: process.argv.includes('__complete'),
    })
  }

  return {
    env,
    cwd: process.cwd(),
    stdin,
    out: createScreen(stdout, env),
    err: createScreen(stderr, env),
    signal,
    // Also before its agent is up: otherwise the command would be about other nodes of the engine.
    inNode: existsSync(RUN_DIR) && existsSync(ENTRY),
    runDir: RUN_DIR,
    docker: async (choice) => {
      opening ??= open(choice)
      return (await opening).docker
    },
    close: async () => {
      // A login that is not needed any more.
      closed.abort()
      const opened = await opening?.catch(() => undefined)
      await opened?.close()
    },
  }
}
