import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { PeerAddress, PeerClient } from '../rpc/peer-client.ts'
import type { KeyEpochs } from '../secret/secret.ts'
import { parseKeyEpochs } from './keyring.ts'

const TIMEOUT_MS = 1_000
const MAX_BYTES = 4_096

/** Fetches another node's key epochs over the peer channel. Returns undefined if that fails. */
export const fetchKeyEpochs = async (
  client: Pick<PeerClient, 'read'> | undefined,
  address: PeerAddress,
  { log, signal }: { log: Logger; signal: AbortSignal },
): Promise<KeyEpochs | undefined> => {
  const request = { path: '/v1/keys', timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES, signal }
  try {
    const response = await client?.read(address, request)
    if (response?.status !== 200) return undefined
    return parseKeyEpochs(JSON.parse(response.body.toString('utf8')))
  } catch (error) {
    // Debug level only, because most of the nodes that are asked are down.
    log.debug(
      { ...address, error: describeError(error) },
      'could not fetch the key epochs of a node',
    )
    return undefined
  }
}
