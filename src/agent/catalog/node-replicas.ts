import { readFile } from 'node:fs/promises'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { followHosts } from '../../cluster/catalog/replicas/follow-hosts.ts'
import { createReplicaCatalog } from '../../cluster/catalog/replicas/replica-catalog.ts'
import { type ReplicaListing, ReplicaListingSchema } from '../../cluster/catalog/replicas/schema.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import { runOnEachChange } from '../../lib/async.ts'
import { writeAtomic } from '../../lib/files.ts'
import { parseJsonAs } from '../../lib/json-schemas.ts'
import { pause } from '../../lib/time.ts'
import type { Settings } from '../../spec/types.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { BootRecord } from '../node/boot.ts'
import { REPLICA_LISTING_FILE } from '../node/paths.ts'

export type NodeReplicasOptions = {
  settings: Pick<Settings, 'host' | 'insecure'>
  boot: Pick<BootRecord, 'id'>
  catalog: Catalog
  channel: Pick<PeerChannel, 'fetch'>
  onProblem(topic: string, problem: string | undefined): void
  signal: AbortSignal
}

const MAX_LISTING_BYTES = 64 * 1024 * 1024
/** A host that cannot be reached never sends one. */
const FIRST_LISTING_MS = 30_000
const SAVE_INTERVAL_MS = 500

/**
 * The node's catalog of replicas. A host fills it from its own view, and any other node from a host.
 * It is saved, so that a restarted agent neither drops names nor repeats events.
 */
export const openNodeReplicas = async (options: NodeReplicasOptions) => {
  const { settings, boot, catalog, channel, onProblem, signal } = options
  const replicas = createReplicaCatalog(await readSavedListing())

  const startedAt = performance.now()
  const hosts = () =>
    catalog.snapshot().members.filter(({ status, tags }) => tags[STATE_TABLE] && status === 'alive')

  const follow = (): Promise<void> =>
    followHosts({
      self: boot.id,
      hosts,
      hostIdOf: ({ tags }) => tags[STATE_TABLE],
      changes: catalog.changes,
      poll: async (host, index, until) => {
        const path = `/v1/listing${index ? `?since=${encodeURIComponent(index)}` : ''}`
        return JSON.parse(String(await channel.fetch(host, path, MAX_LISTING_BYTES, until)))
      },
      replicas,
      onProblem: (problem) => onProblem('replicas', problem),
      signal,
    })

  const save = async (): Promise<void> => {
    const { version, stale: _, ...listing } = replicas.snapshot()
    if (version === 0) return
    const text = JSON.stringify(listing)
    await writeAtomic(REPLICA_LISTING_FILE, text, 0o600)
    await pause(SAVE_INTERVAL_MS, signal)
  }

  return {
    ...replicas,
    /** False at first, while the members or the listing of a live host are missing. */
    isComplete: (): boolean => {
      const isExpected = hosts().length > 0 && performance.now() - startedAt < FIRST_LISTING_MS
      return catalog.snapshot().version > 0 && (replicas.snapshot().version > 0 || !isExpected)
    },
    components: {
      'saved replicas': () => runOnEachChange(replicas.changes(signal), save),
      // Without the secret there is no peer channel.
      ...(!settings.host && !settings.insecure && { replicas: follow }),
    },
  }
}

export type NodeReplicas = Awaited<ReturnType<typeof openNodeReplicas>>

/** Undefined also if it is damaged: the first host that answers replaces it. */
const readSavedListing = async (): Promise<ReplicaListing | undefined> =>
  parseJsonAs(ReplicaListingSchema, await readFile(REPLICA_LISTING_FILE, 'utf8').catch(() => ''))
