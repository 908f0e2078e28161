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
import type { Logger } from '../../lib/log.ts'
import { untilAborted } from '../../lib/time.ts'
import { readFoundingMarker, writeFoundingMarker } from '../../runtime/volumes/founding-marker.ts'
import { nodeVolumeScope } from '../../runtime/volumes/owned-volumes.ts'
import type { Settings } from '../../spec/types.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { SHARED_DIR } from '../node/paths.ts'

const FILE = `${SHARED_DIR}/founding`

export type NodeFoundingOptions = {
  settings: Pick<Settings, 'founders' | 'dns'>
  boot: BootRecord
  engine: LocalEngine | undefined
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  /** Members that were there before this start. */
  remembered: readonly KnownMember[]
  /** Has others know that this node founds, or has joined. */
  update(): NodeAdvertisement
  republish(facts: NodeAdvertisement): Promise<void>
  /** What this node has founded is up. */
  onFounded(): Promise<unknown>
  /** The decision has changed: the children may start. */
  onChange(): void
  log: Logger
  signal: AbortSignal
}

/** Whether the program in the children founds a cluster of its own, or whom it joins. */
export const createNodeFounding = (options: NodeFoundingOptions) => {
  const { settings, boot, engine, catalog, remembered, log, signal } = options
  // Without it the children do not ask.
  const { founders, dns: hasNames } = settings
  const { role, cluster, id, name } = boot
  const whose = { cluster, role, home: engine ? nodeVolumeScope(engine.inspect) : '' }
  let note: FoundingProgress | undefined
  let decision: FoundingDecision | undefined
  let isUp = false

  const keep = async (next: FoundingProgress): Promise<void> => {
    if (engine) await writeFoundingMarker(engine.docker, whose, next)
    note = next
    await options.republish(options.update())
  }

  const decide = (): FoundingDecision => {
    const { members, services } = catalog.snapshot()
    const isOfRole = (one: { id: string; role: string }) => one.role === role && one.id !== id
    return decideFounding({
      self: { id, name },
      founders: founders ?? 1,
      note,
      others: members.filter((one) => isOfRole(one) && one.status === 'alive'),
      serving: new Set(services.map((service) => service.id)),
      remembered: remembered.filter(isOfRole),
      hasNames,
    })
  }

  /** The children read it, in a shell with `. /serfnode/founding`. */
  const show = async (next: FoundingDecision): Promise<void> => {
    const founds = next.type === 'found' ? '1' : ''
    const join = next.type === 'join' ? next.join.join(',') : ''
    await writeAtomic(FILE, `SERFNODE_FOUNDS=${founds}\nSERFNODE_JOIN=${join}\n`)
  }

  const look = async (): Promise<void> => {
    // From here on nobody founds any more.
    if (isUp && note !== 'done') {
      const isFounder = note === 'begun'
      await keep('done')
      if (isFounder) await options.onFounded()
    }
    const next = decide()
    if (JSON.stringify(next) === JSON.stringify(decision)) return
    if (next.type === 'found' && note === undefined) {
      await keep('begun')
      log.info({ role }, `this node founds ${role}; the others join it`)
    }
    if (next.type !== 'wait') await show(next)
    decision = next
    options.onChange()
  }

  return {
    /** What the children wait for; undefined: nothing. */
    waitsFor: (): string | undefined => {
      if (founders === undefined || decision?.type === 'found' || decision?.type === 'join') return
      return decision?.for ?? 'the other founders'
    },
    /** The service is up; others see that, too, by which this node looks again. */
    up: (): void => {
      isUp = true
    },
    run: async (): Promise<void> => {
      if (founders === undefined) return untilAborted(signal)
      const known = engine && (await readFoundingMarker(engine.docker, whose))
      if (known?.note === 'begun' || known?.note === 'done') note = known.note
      if (note === 'done') {
        const how = `to found it again without the old data, remove the volume ${known?.name} on each host`
        log.info({ role }, `${role} was founded before, and this node joins it; ${how}`)
      }
      if (note) await options.republish(options.update())
      await runOnEachChange(catalog.changes(signal), look)
    },
  }
}

export type NodeFounding = ReturnType<typeof createNodeFounding>
