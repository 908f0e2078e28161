import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists, writeDurable } from '../../lib/files.ts'
import { isNodeAddress } from '../catalog/address.ts'
import { isMemberName } from '../catalog/fields.ts'
import { STATE_DIR } from '../secret/secret-file.ts'
import { type KnownMember, MAX_LOST_MEMBERS } from './known-members.ts'

const PEERS_FILE = 'peers.json'

/** Of a member's tags what says how to reach its channel. */
const KEPT_TAGS = ['name', 'timestamp', 'peer_port']

/** The members that were known last; a damaged file counts as empty, a damaged entry as none. */
export const readPeers = async (dir = STATE_DIR): Promise<KnownMember[]> => {
  try {
    const list: unknown = JSON.parse((await readFileIfExists(join(dir, PEERS_FILE))) ?? '[]')
    return Array.isArray(list)
      ? list.slice(0, MAX_LOST_MEMBERS).flatMap((one) => peerOf(one) ?? [])
      : []
  } catch {
    // Peers are a help to find the cluster again, never needed: seeds and the engine remain.
    return []
  }
}

const peerOf = (found: unknown): KnownMember | undefined => {
  const { id, name, role, addr, port, tags, status, firstSeen, lostAt, isWitnessed } = record(found)
  const isPeer =
    typeof id === 'string' &&
    isMemberName(id) &&
    typeof name === 'string' &&
    typeof role === 'string' &&
    typeof addr === 'string' &&
    isNodeAddress(addr) &&
    isPort(port) &&
    isTime(firstSeen) &&
    (lostAt === undefined || isTime(lostAt)) &&
    (status === 'alive' || status === 'failed' || status === 'forgotten')
  if (!isPeer) return undefined
  return {
    id,
    name,
    role,
    addr,
    port,
    status,
    firstSeen,
    ...(lostAt !== undefined && { lostAt }),
    tags: keptTags(record(tags)),
    isWitnessed: isWitnessed === true,
  }
}

const record = (found: unknown): Record<string, unknown> =>
  typeof found === 'object' && found !== null ? (found as Record<string, unknown>) : {}

const isTime = (found: unknown): found is number => Number.isFinite(found) && Number(found) >= 0

const isPort = (found: unknown): found is number =>
  Number.isInteger(found) && Number(found) >= 1 && Number(found) <= 65_535

const keptTags = (tags: Readonly<Record<string, unknown>>): Record<string, string> =>
  Object.fromEntries(
    KEPT_TAGS.flatMap((key) => (typeof tags[key] === 'string' ? [[key, tags[key]]] : [])),
  )

/** What is worth saving of the members, as text: the same as long as nothing of it changes. */
export const serializePeers = (known: Iterable<KnownMember>): string => {
  const peers = [...known]
    // Who is there counts most, then who was there last.
    .sort((a, b) => (b.lostAt ?? Infinity) - (a.lostAt ?? Infinity) || (a.id < b.id ? -1 : 1))
    .slice(0, MAX_LOST_MEMBERS)
    .map((one) => ({ ...one, tags: keptTags(one.tags) }))
  return `${JSON.stringify(peers)}\n`
}

export const savePeers = async (text: string, dir = STATE_DIR): Promise<void> => {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  await writeDurable(join(dir, PEERS_FILE), text, 0o600)
}
