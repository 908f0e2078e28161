// What a host asks of the other hosts' nodes when it fetches an image.

import * as v from 'valibot'
import { RegistryLoginSchema } from '../../../api/schema/images.ts'
import type { Member } from '../../../cluster/catalog/member.ts'
import type { RegistryCredentials } from '../../../drivers/docker/credentials.ts'
import type { LayerOmission } from '../../../drivers/docker/transfer/omit-layers.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import type { PeerChannel } from '../../cluster/peer-channel.ts'

/** The engine writes a whole archive to its disk before it sends the first byte. */
const ARCHIVE_TIMEOUT_MS = 5 * 60_000
const LOGIN_TIMEOUT_MS = 5_000
const MAX_LOGIN_BYTES = 64 * 1024

/** Rejects if the node cannot send it. */
export const requestArchive = async (
  channel: Pick<PeerChannel, 'get'>,
  member: Member,
  { id, count, keepsNames }: LayerOmission & { id: string },
  signal: AbortSignal,
): Promise<AsyncIterable<Buffer>> => {
  const query = new URLSearchParams({ id, omit: String(count), keep_names: String(keepsNames) })
  const path = `/v1/images/archive?${query}`
  const { status, body } = await channel.get(member, {
    path,
    timeoutMs: ARCHIVE_TIMEOUT_MS,
    signal,
  })
  if (status === 200) return body
  throw new Error(`request a part of image ${id} from ${member.name}: status ${status}`)
}

/** Undefined if none of the members holds one. */
export const requestLogin = (
  channel: Pick<PeerChannel, 'fetch'>,
  members: readonly Member[],
  digest: string,
  signal: AbortSignal,
): Promise<RegistryCredentials | undefined> => {
  const path = `/v1/images/logins?${new URLSearchParams({ digest })}`
  const until = deadlineSignal(LOGIN_TIMEOUT_MS, signal)
  const answers = members.map(async (member) => {
    const body = await channel.fetch(member, path, MAX_LOGIN_BYTES, until)
    return v.parse(RegistryLoginSchema, JSON.parse(String(body)))
  })
  // The error of an invalid answer would quote it.
  return Promise.any(answers).catch(() => undefined)
}
