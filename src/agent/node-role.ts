import type { Catalog } from '../catalog/catalog.ts'
import type { LocalNodeState } from '../catalog/own-facts.ts'
import type { NodeAdvertisement } from '../catalog/tags.ts'
import type { ChildControl } from '../children/child-control.ts'
import type { KnownMember } from '../cluster/split/known-members.ts'
import type { Settings } from '../config/types.ts'
import type { EmitEvent, EventRecord } from '../events/types.ts'
import type { Logger } from '../lib/log.ts'
import type { BootRecord } from './boot.ts'
import type { SavedRole } from './kept-role.ts'
import { createNodeDrain } from './node-drain.ts'
import { createNodeFounding } from './node-founding.ts'
import { createLeadership } from './node-lead.ts'
import type { LocalEngine } from './own-node.ts'
import type { StatusFile } from './status.ts'

export type NodeRoleOptions = {
  settings: Settings
  boot: BootRecord
  kept: SavedRole
  engine: LocalEngine | undefined
  catalog: Catalog
  own: LocalNodeState
  remembered: readonly KnownMember[]
  republish(facts: NodeAdvertisement): Promise<void>
  raise: EmitEvent
  /** The events that this node has heard of. */
  records(): readonly EventRecord[]
  childControl: ChildControl
  status: StatusFile
  /** The children may start, or have other files. */
  onChange(): void
  log: Logger
  signal: AbortSignal
}

/** What this node is among those of its role: whether it leads, and whether it founds. */
export const createNodeRole = (options: NodeRoleOptions) => {
  const { settings, boot, catalog, own } = options
  const lead = createLeadership({ ...options, update: (epoch = 0) => own.update({ lead: epoch }) })
  const founding = createNodeFounding({
    ...options,
    update: () => own.update({ isFounded: true }),
    // Until somebody knows better.
    onFounded: lead.take,
  })
  const drain = createNodeDrain({
    ...options,
    drainMs: settings.drain,
    update: (isDrained) => own.update({ isDrained }),
  })
  let isNamed = false
  return {
    lead,
    founding,
    drain,
    isDrained: drain.isDrained,
    /** How long others may go on using the service when its names are gone. */
    drainMs: (): number => {
      const { members } = catalog.snapshot()
      const isShown = own.facts().service_ip !== undefined
      const isAlone = !members.some(({ id, status }) => id !== boot.id && status === 'alive')
      return isShown && !isAlone ? settings.drain : 0
    },
    /** The node's own name is in the hosts file. */
    onNamed: (): void => {
      isNamed = true
      options.onChange()
    },
    /** For what the children wait before their first start; undefined: for nothing. */
    waitsFor: (): string | undefined => {
      if (drain.isDrained()) return 'serfnode undrain'
      return isNamed ? founding.waitsFor() : 'the hosts file'
    },
  }
}

export type NodeRole = ReturnType<typeof createNodeRole>
