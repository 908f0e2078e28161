import { describeError } from '../../../lib/errors.ts'
import { parseJsonAs } from '../../../lib/json-schemas.ts'
import type { Logger } from '../../../lib/log.ts'
import type { PeerAddress, PeerClient } from '../../rpc/peer-client.ts'
import { type SecretReply, SecretReplySchema, type SecretRequest } from './messages.ts'

/** `outdated`: the member's version cannot replace the secret. */
export type SurveyAnswer = SecretReply | 'outdated' | 'silent'

export const SECRET_PATH = '/v1/keys/secret'
export const MAX_MESSAGE_BYTES = 1024 * 1024

/** Sends a request over the peer channel. Never rejects. */
export const sendSecretRequest = async (
  client: Pick<PeerClient, 'read'>,
  address: PeerAddress,
  request: SecretRequest,
  { timeoutMs, log, signal }: { timeoutMs: number; log: Logger; signal: AbortSignal },
): Promise<SurveyAnswer> => {
  try {
    const { status, body } = await client.read(address, {
      path: SECRET_PATH,
      json: request,
      timeoutMs,
      maxBytes: MAX_MESSAGE_BYTES,
      signal,
    })
    if (status === 404) return 'outdated'
    return (status === 200 && parseJsonAs(SecretReplySchema, body.toString('utf8'))) || 'silent'
  } catch (error) {
    // Debug level only, because members that are away are asked too.
    log.debug({ ...address, error: describeError(error) }, 'no answer about the secret')
    return 'silent'
  }
}
