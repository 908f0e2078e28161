import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import type { KnownMember } from '../../cluster/partition/known-members.ts'
import type { EmitEvent, EventRecord } from '../../events/bus/types.ts'
import type { Logger } from '../../lib/log.ts'
import type { ChildControl } from '../../runtime/children/child-control.ts'
import type { Settings } from '../../spec/types.ts'
import { createNodeDrain } from '../host/node-drain.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import type { SavedRole } from '../node/saved-role.ts'
import type { StatusFile } from '../node/status.ts'
import { createNodeFounding } from './founding.ts'
import { createLeadership } from './leadership.ts'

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
