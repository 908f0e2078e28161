import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import { addressPeers, configuredTokens, type PeerSettings } from '../peer-settings.ts'
import { type AcquiredSecret, acquireSecret, type SecretEngine } from './acquire-secret.ts'
import { backUpDamagedSecret, readSecret, saveSecret } from './secret-file.ts'

type LoadSecretOptions = {
  settings: PeerSettings & { cluster: string; insecure: boolean }
  /** This node's advertise address and listening port. */
  own: { serf_ip: string; serf_port: number; bind_port: number }
  /** The IP addresses of this node's interfaces. */
  localAddresses(): readonly string[]
  engine: SecretEngine | undefined
  onWaiting(message: string): void
  log: Logger
  signal: AbortSignal
}

/** Waits for the cluster secret, however long it takes. Returns undefined in insecure mode. */
export const loadSecret = async (
  options: LoadSecretOptions,
): Promise<AcquiredSecret | undefined> => {
  const { settings, engine, onWaiting, log, signal } = options
  if (settings.insecure) {
    log.warn({}, 'SERFNODE_INSECURE=1: gossip is not encrypted, and anybody can join')
    return undefined
  }
  const saved = await readSecret().catch((error: unknown) => {
    log.error(
      { error: describeError(error) },
      'the saved secret of the cluster cannot be read, looking for it elsewhere',
    )
    return 'damaged' as const
  })
  const secret = await acquireSecret({
    cluster: settings.cluster,
    tokens: configuredTokens(settings),
    hasPeer: addressPeers(settings).length > 0,
    saved,
    engine,
    save: async (acquired) => {
      if (saved === 'damaged') await backUpDamagedSecret()
      await saveSecret(acquired)
    },
    log,
    onWaiting: (message) =>
      onWaiting((saved !== 'damaged' && describeSelfPeer(options)) || message),
    signal,
  })
  log.info(
    { cluster: settings.cluster, from: secret.from, epoch: secret.epoch },
    'this node has the secret of its cluster',
  )
  return secret
}

/** Returns a hint if all configured peers are this node itself, which would wait forever. */
export const describeSelfPeer = ({
  settings,
  own,
  localAddresses,
}: Pick<LoadSecretOptions, 'settings' | 'own' | 'localAddresses'>): string | undefined => {
  const hosts = new Set(['localhost', '127.0.0.1', own.serf_ip, ...localAddresses()])
  const ports = [own.serf_port, own.bind_port]
  const peers = addressPeers(settings)
  const isOnlySelf = peers.every(({ host, port }) => hosts.has(host) && ports.includes(port))
  if (!isOnlySelf) return undefined
  const names = peers.map(({ host, port }) => joinHostPort(host, port)).join(', ')
  return `PEER ${names} is this node itself: name another node of the cluster, or leave out PEER to start a new cluster`
}
