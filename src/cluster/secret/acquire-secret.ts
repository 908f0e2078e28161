import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { type ClusterSecret, newSecret, toKeyEpochs } from './secret.ts'
import { type SavedSecret, SECRET_FILE, STATE_DIR } from './secret-file.ts'
import { decodeToken } from './token.ts'

/** What acquiring needs of the engine; absent when the node has no Docker socket. */
export type SecretEngine = {
  /**
   * Secrets of the other nodes of this cluster on the engine, running ones first, oldest first; that
   * of the first alone when it has one.
   */
  secretsOfOthers(): Promise<SavedSecret[]>
  /** Runs `found` while no other node on the engine may; false when another one has the turn. */
  alone(found: () => Promise<void>): Promise<boolean>
}

export type AcquireSecretOptions = {
  cluster: string
  /** Tokens given by the user, the first one counts. */
  tokens: readonly string[]
  /** Whether the user named peers: then a cluster is awaited, never founded. */
  hasPeer: boolean
  /** Of the node's own state; where that is damaged, a cluster is awaited, never founded. */
  own: SavedSecret | 'damaged' | undefined
  engine: SecretEngine | undefined
  save(secret: SavedSecret): Promise<void>
  log: Logger
  /** Called once when there is nothing to do but wait, with what would help. */
  onWaiting(message: string): void
  signal: AbortSignal
  retryMs?: number
}

export type AcquiredSecret = ClusterSecret & { from: 'token' | 'state' | 'engine' | 'founded' }

const SOON_TRIES = 20

/** A new cluster here would be a second one, and overwrite the only copy of the secret. */
const DAMAGED = `the saved secret of the cluster in ${STATE_DIR}/${SECRET_FILE} is damaged, so this node cannot join yet: waiting; start another node of the cluster here, or give SERFNODE_TOKEN_FILE or SERFNODE_TOKEN (print it on any node with: serfnode token), or remove the file to start a new cluster`

const waitingMessage = (hasEngine: boolean): string =>
  hasEngine
    ? 'PEER is set, but no node on this Docker engine has the secret of the cluster: waiting; start the peer here, or give SERFNODE_TOKEN_FILE or SERFNODE_TOKEN (print it on any node with: serfnode token)'
    : 'PEER is set, but there is neither a token nor a Docker socket to get the secret of the cluster: add -v /var/run/docker.sock:/var/run/docker.sock, or give SERFNODE_TOKEN_FILE or SERFNODE_TOKEN (print it on any node with: serfnode token)'

/**
 * Finds the cluster's secret: a token, the own state, another node on the engine, in this order;
 * else founds a cluster, unless a peer was named or the own state is damaged. Retries for ever; rejects only with the
 * signal's reason or for a token that is not one.
 */
export const acquireSecret = async (options: AcquireSecretOptions): Promise<AcquiredSecret> => {
  const { cluster, tokens, engine, log, signal } = options
  const own = options.own === 'damaged' ? undefined : options.own
  if (tokens[0] !== undefined) {
    const { secret, epoch } = decodeToken(tokens[0])
    const isOwn = own?.secret.equals(secret) ?? false
    if (own && !isOwn) {
      log.warn(
        { cluster },
        'this node was in another cluster before: it now joins the cluster of the token',
      )
    }
    // The newer of the two, since either may be out of date.
    const known = own && isOwn ? own : toKeyEpochs(epoch)
    const ring = toKeyEpochs(Math.max(epoch, known.epoch), [...known.epochs, epoch])
    await keep({ cluster, secret, ...ring }, options)
    return { secret, ...ring, from: 'token' }
  }
  if (own?.cluster === cluster) return { ...own, from: 'state' }

  let said = false
  let problem = ''
  for (let [failures, tries] = [0, 0]; ; tries++) {
    try {
      const found = await tryOnce(options)
      if (found) return found
      failures = 0
    } catch (error) {
      failures++
      const text = describeError(error)
      if (text !== problem)
        log.warn({ error: text }, 'could not get the secret of the cluster yet, trying again')
      problem = text
    }
    if (!said && !mayFound(options)) {
      said = true
      const isDamaged = options.own === 'damaged'
      options.onWaiting(isDamaged ? DAMAGED : waitingMessage(engine !== undefined))
    }
    const firstMs = options.retryMs ?? 300
    // Each look may start a process in every node of the engine: soon at first, then seldom.
    const ms =
      failures > 0
        ? backoffMs(failures, { firstMs, maxMs: 10_000 })
        : backoffMs(Math.max(0, tries - SOON_TRIES), { firstMs, maxMs: 10 * firstMs })
    await pause(ms, signal)
    signal.throwIfAborted()
  }
}

const mayFound = ({ hasPeer, own }: Pick<AcquireSecretOptions, 'hasPeer' | 'own'>): boolean =>
  !hasPeer && own !== 'damaged'

/** A secret that others hold too is good without a disk: it is found again at the next start. */
const keep = async (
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

const tryOnce = async (options: AcquireSecretOptions): Promise<AcquiredSecret | undefined> => {
  const { cluster, engine, save, log } = options
  const adopt = async (): Promise<AcquiredSecret | undefined> => {
    const [first, ...rest] = (await engine?.secretsOfOthers()) ?? []
    if (!first) return undefined
    if (rest.some((other) => !other.secret.equals(first.secret))) {
      log.warn(
        { cluster },
        'nodes on this Docker engine belong to different clusters of the same name: joining the cluster of the oldest node',
      )
    }
    await keep({ ...first, cluster }, options)
    const { secret, epoch, epochs } = first
    return { secret, epoch, epochs, from: 'engine' }
  }
  const found = async (): Promise<AcquiredSecret> => {
    const fresh = newSecret()
    await save({ ...fresh, cluster })
    return { ...fresh, from: 'founded' }
  }

  const adopted = await adopt()
  if (adopted || !mayFound(options)) return adopted
  if (!engine) return found()
  let result: AcquiredSecret | undefined
  // Another node may have founded between our look and our turn: look again inside it.
  await engine.alone(async () => {
    result = (await adopt()) ?? (await found())
  })
  return result
}
