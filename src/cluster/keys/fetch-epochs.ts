import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { PeerAddress, PeerClient } from '../rpc/peer-client.ts'
import type { KeyEpochs } from '../secret/secret.ts'
import { parseKeyEpochs } from './keyring.ts'

const ASK_MS = 1_000
const MOST_BYTES = 4_096

/** Asks another node over the peer channel which gossip keys it has; undefined when it does not answer. */
export const fetchKeyEpochs = async (
  dial: Pick<PeerClient, 'read'> | undefined,
  place: PeerAddress,
  { log, signal }: { log: Logger; signal: AbortSignal },
): Promise<KeyEpochs | undefined> => {
  const call = { path: '/v1/keys', answerMs: ASK_MS, maxBytes: MOST_BYTES, signal }
  try {
    const answer = await dial?.read(place, call)
    if (answer?.status !== 200) return undefined
    return parseKeyEpochs(JSON.parse(answer.body.toString('utf8')))
  } catch (error) {
    // Only at debug: most nodes that are asked are away.
    log.debug({ ...place, error: describeError(error) }, 'could not ask a node for its gossip keys')
    return undefined
  }
}
