// How a member that the coordinator did not reach gets to the cluster's current secret.

import { formatStep } from '../../../lib/steps.ts'
import { ClusterError } from '../../cluster-error.ts'
import { seedPeerAddress } from '../../keys/absent-nodes.ts'
import type { PeerAddress } from '../../rpc/peer-client.ts'
import { toKeyEpochs } from '../secret.ts'
import type { SecretStore } from '../secret-store.ts'
import { decodeToken } from '../token.ts'
import type { SecretReply } from './messages.ts'
import {
  hasRetired,
  learnChoice,
  pendingSecret,
  type SecretState,
  secretHistory,
  switchSecret,
  withRetired,
} from './secret-state.ts'

export type CatchUpOptions = {
  store: SecretStore
  /** Asks for a member's status with the key of `secret`. Undefined if it does not answer. */
  ask(address: PeerAddress, secret: Buffer): Promise<SecretReply | undefined>
}

const PEERS_PER_ROUND = 3
const MAX_REJOIN_PEERS = 16

/** Asks a few members whether the accepted secret was chosen, and switches to it if so. */
export const checkPendingSecret = async (
  first: PeerAddress | undefined,
  { store, ask, random }: CatchUpOptions & { random(): number },
): Promise<void> => {
  const [secret, members] = [pendingSecret(store.current()), store.current().accepted?.members]
  if (!secret || !members) return
  const sample = members
    .map((member) => ({ member, order: random() }))
    .sort((a, b) => a.order - b.order)
    .slice(0, PEERS_PER_ROUND)
    .map(({ member }) => seedPeerAddress(member))
  await Promise.all(
    [...(first ? [first] : []), ...sample].map(async (address) => {
      const reply = await ask(address, secret)
      if (reply) await store.update((state) => ({ next: learnChoice(state, reply.cluster) }))
    }),
  )
}

/** The secret that has replaced `secret`, among those of other nodes on the engine. */
export const findSuccessor = <State extends SecretState>(
  secret: Buffer,
  neighbours: readonly State[],
): State | undefined =>
  neighbours
    .filter((neighbour) => hasRetired(neighbour, secret))
    .sort((a, b) => secretHistory(b).length - secretHistory(a).length)[0]

/** Moves `state` to a later secret of its cluster, unless it has that one or an even later one. */
export const adoptSecret = (state: SecretState, later: SecretState): SecretState =>
  state.secret.equals(later.secret) || hasRetired(state, later.secret)
    ? state
    : withRetired(switchSecret(state, later.secret, later), later.retired ?? [])

/**
 * Takes the secret of a token, once a member has confirmed that it belongs to this node's cluster.
 * `known` are further members to ask. Rejects with ClusterError.
 */
export const rejoinWithToken = async (
  token: string,
  known: readonly PeerAddress[],
  { store, ask }: CatchUpOptions,
): Promise<void> => {
  const { secret, epoch, seeds } = decodeToken(token)
  if (store.current().secret.equals(secret)) {
    throw new ClusterError(
      'conflict',
      `this node already has the secret of that token; ${NEW_TOKEN}`,
    )
  }
  if (hasRetired(store.current(), secret)) {
    throw new ClusterError('conflict', `the secret of that token was replaced; ${NEW_TOKEN}`)
  }
  const addresses = [...seeds.map(seedPeerAddress), ...known].slice(0, MAX_REJOIN_PEERS)
  const { retired } = await Promise.any(
    addresses.map(async (address) => (await ask(address, secret)) ?? Promise.reject()),
  ).catch(() => {
    const message = `no member accepts that token on its peer channel; check the connection, or ${NEW_TOKEN}`
    throw new ClusterError('keys', message, { retryable: true })
  })
  if (!secretHistory(store.current()).some((id) => retired.includes(id))) {
    throw new ClusterError('conflict', OTHER_CLUSTER)
  }
  const later = { secret, ...toKeyEpochs(epoch), retired }
  await store.update((state) => ({ next: adoptSecret(state, later) }))
}

const NEW_TOKEN = formatStep({
  text: 'print the current one on a member that has the new secret',
  command: 'serfnode token',
  is_local: true,
})
const OTHER_CLUSTER =
  'that token belongs to another cluster; to move this node there, create it again with the token'
