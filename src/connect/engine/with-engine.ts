import type { Docker } from '../../drivers/docker/client.ts'
import type { ConnectContext } from '../context.ts'

/** The same context for another engine, which is open already. `at` is like `ssh://root@h2`. */
export const withEngine = <Context extends ConnectContext>(
  context: Context,
  { at, docker }: { at: string; docker: Docker },
): Context => ({ ...context, engine: { host: at }, inNode: false, docker: async () => docker })
