import type { Catalog } from '../../../cluster/catalog/catalog.ts'
import type { PeerAddress } from '../../../cluster/rpc/peer-client.ts'
import { createPeerClient } from '../../../cluster/rpc/peer-client.ts'
import { channelCredentials } from '../../../cluster/secret/channel-credentials.ts'
import { type Candidate, listCandidates } from '../../../cluster/secret/replace/candidates.ts'
import type { SecretReply, SecretRequest } from '../../../cluster/secret/replace/messages.ts'
import { type SecretState, withRetired } from '../../../cluster/secret/replace/secret-state.ts'
import {
  type SurveyAnswer,
  sendSecretRequest,
} from '../../../cluster/secret/replace/send-request.ts'
import { clusterId } from '../../../cluster/secret/secret.ts'
import type { SecretStore } from '../../../cluster/secret/secret-store.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { backoffMs, monotonicNow, pause } from '../../../lib/time.ts'
import type { BootRecord } from '../../node/boot.ts'
import type { NodePartition } from '../partition.ts'
import type { PeerChannel } from '../peer-channel.ts'

type SecretPeersOptions = {
  boot: Pick<BootRecord, 'id'>
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  partition: Pick<NodePartition, 'known'>
  channel: Pick<PeerChannel, 'getClient'>
  state(): SecretState
  /** Answers a request that this node sends to itself. */
  answer(request: SecretRequest): Promise<SecretReply>
  log: Logger
  signal: AbortSignal
}

/** The other member may write to its disk before it answers. */
const SEND_TIMEOUT_MS = 5_000
const ASK_TIMEOUT_MS = 2_000
const LEARN_RETRY = { firstMs: 1_000, maxMs: 300_000 }

/** Finds the members that a replacement of the secret concerns, and talks to them. */
export const createSecretPeers = (options: SecretPeersOptions) => {
  const { boot, catalog, state, log, signal } = options
  const statusRequest = (): SecretRequest => ({
    cluster: clusterId(state().secret),
    member: boot.id,
  })
  const list = (): Candidate[] =>
    listCandidates(catalog.snapshot().members, options.partition.known(), monotonicNow())

  const send = async ({ id, peer }: Candidate, request: SecretRequest): Promise<SurveyAnswer> => {
    if (id === boot.id) {
      return options.answer(request).catch((error: unknown) => {
        log.error({ error: describeError(error) }, 'could not save the new secret')
        return 'silent' as const
      })
    }
    const client = options.channel.getClient()
    if (!client || !peer) return 'silent'
    return sendSecretRequest(client, peer, request, { timeoutMs: SEND_TIMEOUT_MS, log, signal })
  }

  const findOldestOther = (): Candidate | undefined =>
    list().find(({ id, presence, peer }) => id !== boot.id && presence === 'alive' && peer)
  const awaitOldestOther = async (): Promise<Candidate | undefined> => {
    if (findOldestOther()) return findOldestOther()
    for await (const _ of catalog.changes(signal)) if (findOldestOther()) break
    return findOldestOther()
  }

  return {
    send,
    candidates: (): Candidate[] | undefined => {
      const { version, stale } = catalog.snapshot()
      return version === 0 || stale ? undefined : list()
    },
    /** The peer channels of the other members, with whichever node is there now. */
    addresses: (): PeerAddress[] =>
      list().flatMap(({ id, peer }) => (peer && id !== boot.id ? { ...peer, id: undefined } : [])),
    /** Asks for a member's status with the key of any secret. */
    ask: async (address: PeerAddress, secret: Buffer): Promise<SecretReply | undefined> => {
      const client = createPeerClient(channelCredentials(secret, boot.id))
      const limits = { timeoutMs: ASK_TIMEOUT_MS, log, signal }
      const answer = await sendSecretRequest(client, address, statusRequest(), limits)
      client.close()
      return typeof answer === 'object' ? answer : undefined
    },
    /** A token does not name the earlier secrets, which this node must recognise in older tokens. */
    learnRetired: async (store: SecretStore): Promise<void> => {
      for (let failures = 0; !signal.aborted && !state().retired; failures++) {
        const member = await awaitOldestOther()
        const answer = member ? await send(member, statusRequest()) : 'silent'
        if (answer === 'outdated') return
        if (answer !== 'silent') {
          const learn = (current: SecretState) => ({ next: withRetired(current, answer.retired) })
          if (await store.update(learn).catch(() => false)) return
        }
        await pause(backoffMs(failures, LEARN_RETRY), signal)
      }
    },
  }
}
