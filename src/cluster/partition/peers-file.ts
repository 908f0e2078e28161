import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { writeDurable } from '../../lib/files.ts'
import { readStateFile, salvageItems } from '../../lib/state-file.ts'
import { isNodeAddress } from '../catalog/address.ts'
import { isMemberName } from '../catalog/fields.ts'
import { STATE_DIR } from '../secret/secret-file.ts'
import { type KnownMember, MAX_LOST_MEMBERS } from './known-members.ts'

export const PEERS_FILE = 'peers.json'

/** The tags that are needed to reach a member's peer channel, and the id of its host. */
const SAVED_TAGS = ['name', 'timestamp', 'peer_port', 'work']

const pickSavedTags = (tags: Readonly<Record<string, unknown>>): Record<string, string> =>
  Object.fromEntries(
    SAVED_TAGS.flatMap((key) => (typeof tags[key] === 'string' ? [[key, tags[key]]] : [])),
  )

const TimeSchema = v.pipe(v.number(), v.finite(), v.minValue(0))

const SavedPeerSchema = v.object({
  id: v.pipe(v.string(), v.check(isMemberName)),
  name: v.string(),
  role: v.string(),
  addr: v.pipe(v.string(), v.check(isNodeAddress)),
  port: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535)),
  status: v.picklist(['alive', 'failed', 'forgotten']),
  firstSeen: TimeSchema,
  lostAt: v.exactOptional(TimeSchema),
  tags: v.fallback(
    v.pipe(v.record(v.string(), v.unknown()), v.transform(pickSavedTags)),
    () => ({}),
  ),
  isWitnessed: v.fallback(v.boolean(), false),
  hasDeparted: v.exactOptional(v.boolean()),
})

const isSavedPeer = (entry: unknown): entry is object => v.is(SavedPeerSchema, entry)

/** Reads the last known members. Without them, the seeds and the engine still lead to the cluster. */
export const readPeers = async (dir = STATE_DIR): Promise<KnownMember[]> => {
  const { content = [] } = await readStateFile(join(dir, PEERS_FILE), salvageItems(isSavedPeer))
  return content.slice(0, MAX_LOST_MEMBERS).map((entry) => v.parse(SavedPeerSchema, entry))
}

/** Renders peers.json. The output is stable, so comparing it detects changes worth saving. */
export const serializePeers = (known: Iterable<KnownMember>): string => {
  const peers = [...known]
    // Live members first, then the most recently lost.
    .sort((a, b) => (b.lostAt ?? Infinity) - (a.lostAt ?? Infinity) || (a.id < b.id ? -1 : 1))
    .slice(0, MAX_LOST_MEMBERS)
    .map((member) => ({ ...member, tags: pickSavedTags(member.tags) }))
  return `${JSON.stringify(peers)}\n`
}

export const savePeers = async (text: string, dir = STATE_DIR): Promise<void> => {
  await mkdir(dir, { recursive: true, mode: 0o700 })
  await writeDurable(join(dir, PEERS_FILE), text, 0o600)
}
