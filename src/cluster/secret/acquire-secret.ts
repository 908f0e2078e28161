import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { formatStep } from '../../lib/steps.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { adoptSecret, findSuccessor } from './replace/catch-up.ts'
import { hasRetired, learnChoice, type SecretState } from './replace/secret-state.ts'
import { clusterId, newSecret, toKeyEpochs } from './secret.ts'
import { type SavedSecret, SECRET_FILE, STATE_DIR } from './secret-file.ts'
import { decodeToken } from './token.ts'

/** Access to the other nodes on the engine. A node without a Docker socket has none. */
export type SecretEngine = {
  /**
   * Reads the secrets of this cluster's other nodes on the engine, running and oldest first. If the
   * first node has a secret, only that one is returned, unless `all` are wanted.
   */
  readNeighbourSecrets(which?: 'all'): Promise<SavedSecret[]>
  /** Runs `run` under an engine-wide lock. Returns false if another node holds the lock. */
  withFoundingLock(run: () => Promise<void>): Promise<boolean>
}

export type AcquireSecretOptions = {
  cluster: string
  /** The configured tokens. Only the first is used. */
  tokens: readonly string[]
  /** Whether peers are configured. If so, the node waits for a cluster and never founds one. */
  hasPeer: boolean
  /** The secret that this node has saved. If it is damaged, the node never founds a cluster. */
  saved: SavedSecret | 'damaged' | undefined
  engine: SecretEngine | undefined
  save(secret: SavedSecret): Promise<void>
  log: Logger
  /** Called once when the node can only wait, with a message that says what would help. */
  onWaiting(message: string): void
  signal: AbortSignal
  retryMs?: number
}

export type AcquiredSecret = SecretState & { from: 'token' | 'state' | 'engine' | 'founded' }

const FAST_ATTEMPTS = 20

const PRINT_TOKEN = formatStep({
  text: 'print it on any node with',
  command: 'serfnode token',
  is_local: true,
})

/** Founding now would create a second cluster and overwrite the only copy of the secret. */
const DAMAGED_SECRET_MESSAGE = `the saved secret of the cluster in ${STATE_DIR}/${SECRET_FILE} is damaged, so this node cannot join yet: waiting; start another node of the cluster here, or give SERFNODE_TOKEN_FILE or SERFNODE_TOKEN (${PRINT_TOKEN}), or remove the file to start a new cluster`

const waitingMessage = (hasEngine: boolean): string =>
  hasEngine
    ? `PEER is set, but no node on this Docker engine has the secret of the cluster: waiting; start the peer here, or give SERFNODE_TOKEN_FILE or SERFNODE_TOKEN (${PRINT_TOKEN})`
    : `PEER is set, but there is neither a token nor a Docker socket to get the secret of the cluster: add -v /var/run/docker.sock:/var/run/docker.sock, or give SERFNODE_TOKEN_FILE or SERFNODE_TOKEN (${PRINT_TOKEN})`

/**
 * Gets the cluster secret from a token, the saved state or another node on the engine, in that
 * order, but never from a token whose secret is known to be replaced. Otherwise founds a cluster,
 * unless a peer is configured or the saved state is damaged. Retries forever. Rejects only for an invalid token or with the signal's reason.
 */
export const acquireSecret = async (options: AcquireSecretOptions): Promise<AcquiredSecret> => {
  const { cluster, tokens, engine, log, signal } = options
  const saved = options.saved === 'damaged' ? undefined : options.saved
  if (tokens[0] !== undefined) return takeToken(tokens[0], saved, options)
  if (saved?.cluster === cluster) return { ...saved, from: 'state' }

  let hasReportedWaiting = false
  let lastError = ''
  for (let [failures, attempts] = [0, 0]; ; attempts++) {
    try {
      const acquired = await adoptOrFound(options)
      if (acquired) return acquired
      failures = 0
    } catch (error) {
      failures++
      const message = describeError(error)
      if (message !== lastError)
        log.warn({ error: message }, 'could not get the secret of the cluster yet, trying again')
      lastError = message
    }
    if (!hasReportedWaiting && !mayFound(options)) {
      hasReportedWaiting = true
      const isDamaged = options.saved === 'damaged'
      options.onWaiting(isDamaged ? DAMAGED_SECRET_MESSAGE : waitingMessage(engine !== undefined))
    }
    const firstMs = options.retryMs ?? 300
    // Each attempt may start a process in every node on the engine, so slow down after a while.
    const ms =
      failures > 0
        ? backoffMs(failures, { firstMs, maxMs: 10_000 })
        : backoffMs(Math.max(0, attempts - FAST_ATTEMPTS), { firstMs, maxMs: 10 * firstMs })
    await pause(ms, signal)
    signal.throwIfAborted()
  }
}

const TOKEN_REPLACED_MESSAGE =
  'the secret in the token of this node was replaced: using the new one'

const takeToken = async (
  token: string,
  saved: SavedSecret | undefined,
  options: AcquireSecretOptions,
): Promise<AcquiredSecret> => {
  const { cluster, engine, log } = options
  const { secret, epoch } = decodeToken(token)
  if (saved && hasRetired(saved, secret)) {
    log.info({ cluster }, TOKEN_REPLACED_MESSAGE)
    return { ...saved, from: 'state' }
  }
  const own = saved && learnChoice(saved, clusterId(secret))
  const known = own?.secret.equals(secret) ? own : undefined
  if (saved && !known) {
    log.warn(
      { cluster },
      'this node was in another cluster before, or had an earlier secret: it now joins the cluster of the token',
    )
  }
  // Use the newer key epoch, because the token or the saved state may be out of date.
  const keyring = toKeyEpochs(Math.max(epoch, known?.epoch ?? 0), [...(known?.epochs ?? []), epoch])
  const state = { ...known, secret, ...keyring }
  // Saved first: nodes that start together would otherwise each read all the others in vain.
  await saveOrWarn({ ...state, cluster }, options)
  // If the engine fails, the members tell this node later that its secret was replaced.
  const neighbours = known ? [] : await engine?.readNeighbourSecrets().catch(() => [])
  const successor = findSuccessor(secret, neighbours ?? [])
  if (!successor) return { ...state, from: 'token' }
  log.info({ cluster }, TOKEN_REPLACED_MESSAGE)
  const adopted = adoptSecret(state, successor)
  await saveOrWarn({ ...adopted, cluster }, options)
  return { ...adopted, from: 'engine' }
}

const mayFound = ({ hasPeer, saved }: Pick<AcquireSecretOptions, 'hasPeer' | 'saved'>): boolean =>
  !hasPeer && saved !== 'damaged'

/** A failure to save is not fatal if others hold the secret: the next start fetches it again. */
const saveOrWarn = async (
  secret: SavedSecret,
  { save, log }: Pick<AcquireSecretOptions, 'save' | 'log'>,
): Promise<void> => {
  await save(secret).catch((error: unknown) => {
    log.warn(
      { error: describeError(error) },
      'could not save the secret of the cluster; the node works, but needs to get it again at its next start',
    )
  })
}

const adoptOrFound = async (options: AcquireSecretOptions): Promise<AcquiredSecret | undefined> => {
  const { cluster, engine, save, log } = options
  const adopt = async (): Promise<AcquiredSecret | undefined> => {
    const [first, ...rest] = (await engine?.readNeighbourSecrets()) ?? []
    if (!first) return undefined
    if (rest.some((other) => !other.secret.equals(first.secret))) {
      log.warn(
        { cluster },
        'nodes on this Docker engine belong to different clusters of the same name: joining the cluster of the oldest node',
      )
    }
    // A neighbour's part in a replacement is its own.
    const { secret, epoch, epochs, retired } = first
    const shared = { secret, epoch, epochs, ...(retired && { retired }) }
    await saveOrWarn({ ...shared, cluster }, options)
    return { ...shared, from: 'engine' }
  }
  const foundCluster = async (): Promise<AcquiredSecret> => {
    const fresh = newSecret()
    await save({ ...fresh, cluster })
    return { ...fresh, from: 'founded' }
  }

  const adopted = await adopt()
  if (adopted || !mayFound(options)) return adopted
  if (!engine) return foundCluster()
  let result: AcquiredSecret | undefined
  // Check again under the lock, because another node may have founded in the meantime.
  await engine.withFoundingLock(async () => {
    result = (await adopt()) ?? (await foundCluster())
  })
  return result
}
