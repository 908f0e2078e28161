import { SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { EngineNode } from '../engine-node.ts'
import { parseSecret, type SavedSecret } from './secret-file.ts'

export type EngineSecretsOptions = {
  cluster: string
  /** The other nodes on the engine, oldest first. */
  nodes(): Promise<readonly EngineNode[]>
  /** Reads a node's secret file. Returns undefined if it has none. */
  readSecret(id: string): Promise<string | undefined>
  log: Logger
}

/**
 * Reads the secrets of this cluster's other nodes on the engine, running and oldest first. If the
 * first node has a secret, the others are not read, unless `all` are wanted.
 */
export const readEngineSecrets = async (
  options: EngineSecretsOptions,
  which?: 'all',
): Promise<SavedSecret[]> => {
  const nodes = await options.nodes()
  const running = nodes.filter(({ isRunning }) => isRunning)
  const [first, ...rest] = [...running, ...nodes.filter(({ isRunning }) => !isRunning)]
  // The oldest node usually has it, and each further read is costly on a busy engine.
  const firstSecret = first && (await readNodeSecret(first, options))
  if (firstSecret && which !== 'all') return [firstSecret]
  const secrets = await Promise.all(rest.map((node) => readNodeSecret(node, options)))
  return [firstSecret, ...secrets].filter((saved) => saved !== undefined)
}

const readNodeSecret = async (
  { id, isRunning }: EngineNode,
  { cluster, readSecret, log }: EngineSecretsOptions,
): Promise<SavedSecret | undefined> => {
  try {
    const text = await readSecret(id)
    const saved = text === undefined ? undefined : parseSecret(text, id.slice(0, 12))
    return saved?.cluster === cluster ? saved : undefined
  } catch (error) {
    // Retry on a transient error: ignoring a secret that exists would found a second cluster. But a
    // stopped node may stay unreadable, and a damaged file must not block this node.
    const isTransient = error instanceof SerfnodeError && error.retryable
    if (isTransient && (isRunning || error.code !== 'server')) throw error
    log.debug(
      { container: id.slice(0, 12), error: String(error) },
      'could not read the secret of another node',
    )
    return undefined
  }
}
