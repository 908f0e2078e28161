import type { OpenClusterSession } from '../../connect/clusters/cluster-session.ts'
import type { EngineChoice } from '../../drivers/docker/endpoint/resolve.ts'
import type { CommandContext, ProcessContext } from '../command.ts'

type CommandTarget = Pick<CommandContext, 'engine' | 'docker'> & { session?: OpenClusterSession }

/** The engine or remembered cluster of a command. It connects to nothing yet. */
export const chooseTarget = async (
  engine: EngineChoice,
  { env, err, inNode, docker, findCluster }: ProcessContext,
  isDockerCompose: boolean,
): Promise<CommandTarget> => {
  try {
    // `docker compose` means the engine that `docker ps` shows.
    const session =
      inNode || isDockerCompose ? undefined : await findCluster?.(engine, { env, err })
    if (!session) return { engine, docker: () => docker(engine, env) }
    return {
      session,
      engine: { ...engine, cluster: session },
      docker: async () => (await session.reach()).login.docker,
    }
  } catch (error) {
    // A damaged selection stops only the commands that need an engine.
    return { engine, docker: () => Promise.reject(error) }
  }
}
