import { pause } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { CommandContext } from '../command.ts'
import { isNode, primaryContainerName } from '../engine/nodes.ts'

/** Short, since the user waits for the completion. */
const DEADLINE_MS = 1_000

// The shell would run the text in a `$(...)`, and a label may contain anything.
const HARMLESS = /^[\w.-]+(\/[\w.-]+)?$/

/**
 * The names behind `serfnode __complete`: containers of nodes, for `targets` NODE/CHILD too, and
 * `contexts`. One call to the engine; nothing when there is none, or when it is slow.
 */
export const completeNames = async (
  of: string | undefined,
  { docker, env, signal }: Pick<CommandContext, 'docker' | 'env' | 'signal'>,
): Promise<string[]> => {
  if (of === 'contexts') return contextNames(env)
  const ask = async (): Promise<string[]> => {
    const all = await (await docker()).listContainers({ all: true })
    const nodes = all.filter(isNode)
    return nodes.flatMap((node) => {
      const name = primaryContainerName(node)
      const children = all.filter(({ Labels }) => Labels[LABEL.owner] === node.Id)
      const targets = children.map(({ Labels }) => `${name}/${Labels[LABEL.child]}`)
      return (of === 'targets' ? [name, ...targets] : [name]).filter((one) => HARMLESS.test(one))
    })
  }
  const late = pause(DEADLINE_MS, signal).then((): string[] => [])
  // No engine, no names: an error in the middle of a command line helps nobody.
  return Promise.race([ask().catch((): string[] => []), late])
}

const contextNames = async (env: CommandContext['env']): Promise<string[]> => {
  const { listEngines } = await import('../../drivers/docker/endpoint/resolve.ts')
  const { found } = await listEngines(env)
  return found.map(({ name }) => name).filter((name) => HARMLESS.test(name))
}
