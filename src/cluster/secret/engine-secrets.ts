import { SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { EngineNode } from '../engine-node.ts'
import { parseSecret, type SavedSecret } from './secret-file.ts'

export type EngineSecretsOptions = {
  cluster: string
  /** The other nodes of the engine, oldest first. */
  nodes(): Promise<readonly EngineNode[]>
  /** The text of the file in which a node keeps its secret; undefined when there is none. */
  readSecret(id: string): Promise<string | undefined>
  log: Logger
}

/**
 * Secrets of the other nodes of this cluster on the engine, running nodes first, oldest first. When the
 * first of them has one, it is the only one read.
 */
export const readEngineSecrets = async (options: EngineSecretsOptions): Promise<SavedSecret[]> => {
  const nodes = await options.nodes()
  const running = nodes.filter(({ isRunning }) => isRunning)
  const [first, ...rest] = [...running, ...nodes.filter(({ isRunning }) => !isRunning)]
  // Usually the oldest has it, and on a full engine each further look is felt.
  const its = first && (await secretOf(first, options))
  if (its) return [its]
  const secrets = await Promise.all(rest.map((node) => secretOf(node, options)))
  return secrets.filter((kept) => kept !== undefined)
}

const secretOf = async (
  { id, isRunning }: EngineNode,
  { cluster, readSecret, log }: EngineSecretsOptions,
): Promise<SavedSecret | undefined> => {
  try {
    const text = await readSecret(id)
    const kept = text === undefined ? undefined : parseSecret(text, id.slice(0, 12))
    return kept?.cluster === cluster ? kept : undefined
  } catch (error) {
    // A secret that cannot be read now may still be there: to go on without it would found a second
    // cluster. But a stopped node may stay unreadable, and a damaged file must not stop this node.
    const isPassing = error instanceof SerfnodeError && error.retryable
    if (isPassing && (isRunning || error.code !== 'server')) throw error
    log.debug(
      { container: id.slice(0, 12), error: String(error) },
      'could not read the secret of another node',
    )
    return undefined
  }
}
