import { pause } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { CommandContext } from '../command.ts'
import { isNode, primaryContainerName } from '../engine/nodes.ts'

/** Short, since the user waits for the completion. */
const DEADLINE_MS = 1_000

// The shell would execute a `$(...)` in a completion, and a label may contain anything.
const SAFE_NAME = /^[\w.-]+(\/[\w.-]+)?$/

/**
 * The names that `serfnode __complete` prints: node containers, also NODE/CHILD for `targets`, or
 * `contexts`. Makes one call to the engine, and returns nothing if that fails or is slow.
 */
export const completeNames = async (
  kind: string | undefined,
  { docker, env, signal }: Pick<CommandContext, 'docker' | 'env' | 'signal'>,
): Promise<string[]> => {
  if (kind === 'contexts') return contextNames(env)
  const listNames = async (): Promise<string[]> => {
    const containers = await (await docker()).listContainers({ all: true })
    const nodes = containers.filter(isNode)
    return nodes.flatMap((node) => {
      const name = primaryContainerName(node)
      const children = containers.filter(({ Labels }) => Labels[LABEL.owner] === node.Id)
      const targets = children.map(({ Labels }) => `${name}/${Labels[LABEL.child]}`)
      return (kind === 'targets' ? [name, ...targets] : [name]).filter((candidate) =>
        SAFE_NAME.test(candidate),
      )
    })
  }
  const timeout = pause(DEADLINE_MS, signal).then((): string[] => [])
  // Ignore errors: a message in the middle of a command line helps nobody.
  return Promise.race([listNames().catch((): string[] => []), timeout])
}

const contextNames = async (env: CommandContext['env']): Promise<string[]> => {
  const { listEngines } = await import('../../drivers/docker/endpoint/resolve.ts')
  const { found } = await listEngines(env)
  return found.map(({ name }) => name).filter((name) => SAFE_NAME.test(name))
}
