import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import {
  decideFounding,
  type FoundingDecision,
  type FoundingProgress,
} from '../../cluster/membership/founding.ts'
import type { KnownMember } from '../../cluster/partition/known-members.ts'
import { runOnEachChange } from '../../lib/async.ts'
import { writeAtomic } from '../../lib/files.ts'
import { untilAborted } from '../../lib/time.ts'
import { readFoundingMarker, writeFoundingMarker } from '../../runtime/volumes/founding-marker.ts'
import { nodeVolumeScope } from '../../runtime/volumes/owned-volumes.ts'
import type { Settings } from '../../spec/types.ts'
import { SHARED_DIR } from '../node/paths.ts'
import type { NodeContext } from '../wiring/node-context.ts'

const FOUNDING_FILE = `${SHARED_DIR}/founding`

type NodeFoundingOptions = Pick<NodeContext, 'boot' | 'engine' | 'log' | 'signal'> & {
  settings: Pick<Settings, 'founders' | 'dns'>
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  /** The members that were known before this start. */
  remembered: readonly KnownMember[]
  /** Marks this node as one that founds the role's cluster or has joined it. */
  update(): NodeAdvertisement
  republish(advertisement: NodeAdvertisement): Promise<void>
  /** Called when the cluster that this node has founded is up. */
  onFounded(): Promise<unknown>
  /** Called when the decision changes, so that the children may start. */
  onChange(): void
}

/** Decides whether the application in the children bootstraps its cluster or joins existing members. */
export const createNodeFounding = (options: NodeFoundingOptions) => {
  const { settings, boot, engine, catalog, remembered, log, signal } = options
  // Without `founders`, founding is not in use.
  const { founders, dns: hasNames } = settings
  const { role, cluster, id, name } = boot
  const markerScope = { cluster, role, scope: engine ? nodeVolumeScope(engine.inspect) : '' }
  let progress: FoundingProgress | undefined
  let decision: FoundingDecision | undefined
  let isUp = false

  const saveProgress = async (next: FoundingProgress): Promise<void> => {
    if (engine) await writeFoundingMarker(engine.docker, markerScope, next)
    progress = next
    await options.republish(options.update())
  }

  const decide = (): FoundingDecision => {
    const { members, services } = catalog.snapshot()
    const isRolePeer = (member: { id: string; role: string }) =>
      member.role === role && member.id !== id
    return decideFounding({
      self: { id, name },
      founders: founders ?? 1,
      progress,
      others: members.filter((member) => isRolePeer(member) && member.status === 'alive'),
      serving: new Set(services.map((service) => service.id)),
      remembered: remembered.filter(isRolePeer),
      hasNames,
    })
  }

  /** The children read this file, in a shell with `. /serfnode/founding`. */
  const writeDecision = async (next: FoundingDecision): Promise<void> => {
    const founds = next.type === 'found' ? '1' : ''
    const join = next.type === 'join' ? next.join.join(',') : ''
    await writeAtomic(FOUNDING_FILE, `SERFNODE_FOUNDS=${founds}\nSERFNODE_JOIN=${join}\n`)
  }

  const reconcile = async (): Promise<void> => {
    // Once the service has been up, this node never founds again.
    if (isUp && progress !== 'done') {
      const isFounder = progress === 'begun'
      await saveProgress('done')
      if (isFounder) await options.onFounded()
    }
    const next = decide()
    if (JSON.stringify(next) === JSON.stringify(decision)) return
    if (next.type === 'found' && progress === undefined) {
      await saveProgress('begun')
      log.info({ role }, `this node founds ${role}; the others join it`)
    }
    if (next.type !== 'wait') await writeDecision(next)
    decision = next
    options.onChange()
  }

  return {
    /** What the children are waiting for, if anything. */
    startBlocker: (): string | undefined => {
      if (founders === undefined || decision?.type === 'found' || decision?.type === 'join') return
      return decision?.for ?? 'the other founders'
    },
    /** Records that the service is up. The resulting catalog change triggers the next reconcile. */
    up: (): void => {
      isUp = true
    },
    run: async (): Promise<void> => {
      if (founders === undefined) return untilAborted(signal)
      const marker = engine && (await readFoundingMarker(engine.docker, markerScope))
      if (marker?.stage === 'begun' || marker?.stage === 'done') progress = marker.stage
      if (progress === 'done') {
        const hint = `to found it again without the old data, remove the volume ${marker?.name} on each host`
        log.info({ role }, `${role} was founded before, and this node joins it; ${hint}`)
      }
      if (progress) await options.republish(options.update())
      await runOnEachChange(catalog.changes(signal), reconcile)
    },
  }
}
