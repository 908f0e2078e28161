import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import type { KnownMember } from '../../cluster/partition/known-members.ts'
import type { EmitEvent, EventRecord } from '../../events/bus/types.ts'
import type { ChildControl } from '../../runtime/children/child-control.ts'
import type { SavedRole } from '../node/saved-role.ts'
import type { StatusFile } from '../node/status.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import { createNodeFounding } from './founding.ts'
import { createLeadership } from './leadership.ts'
import { createNodeDrain } from './node-drain.ts'

type NodeRoleOptions = Pick<
  NodeContext,
  'settings' | 'boot' | 'engine' | 'catalog' | 'log' | 'signal'
> & {
  savedRole: SavedRole
  localNode: LocalNodeState
  remembered: readonly KnownMember[]
  republish(advertisement: NodeAdvertisement): Promise<void>
  raise: EmitEvent
  /** This node's event history. */
  history(): readonly EventRecord[]
  childControl: ChildControl
  status: StatusFile
  /** Called when the children may be able to start, or their files have changed. */
  onChange(): void
}

/** Combines this node's state within its role: leadership, founding and draining. */
export const createNodeRole = (options: NodeRoleOptions) => {
  const { savedRole, remembered, engine, childControl, status } = options
  const { republish, raise, history, onChange, log, signal } = options
  const { settings, boot, catalog, localNode } = options
  const lead = createLeadership({
    boot,
    savedRole,
    catalog,
    republish,
    raise,
    history,
    log,
    signal,
    update: (leaderEpoch = 0) => localNode.update({ leaderEpoch }),
  })
  const founding = createNodeFounding({
    settings,
    boot,
    engine,
    catalog,
    remembered,
    republish,
    onChange,
    log,
    signal,
    update: () => localNode.update({ isFounded: true }),
    // The founder leads until another node claims the role.
    onFounded: lead.take,
  })
  const drain = createNodeDrain({
    savedRole,
    childControl,
    status,
    republish,
    onChange,
    log,
    signal,
    drainMs: settings.drain,
    update: (isDrained) => localNode.update({ isDrained }),
  })
  let isInHostsFile = false
  return {
    lead,
    founding,
    drain,
    isDrained: drain.isDrained,
    /** How long clients may keep using the service after its names are removed. */
    drainMs: (): number => {
      const { members } = catalog.snapshot()
      const isAdvertised = localNode.advertisement().service_ip !== undefined
      const isAlone = !members.some(({ id, status }) => id !== boot.id && status === 'alive')
      return isAdvertised && !isAlone ? settings.drain : 0
    },
    /** Records that the node's own name is in the hosts file. */
    onHostsFileWritten: (): void => {
      isInHostsFile = true
      options.onChange()
    },
    /** What the children must wait for before their first start, if anything. */
    startBlocker: (): string | undefined => {
      if (drain.isDrained()) return 'serfnode undrain'
      return isInHostsFile ? founding.startBlocker() : 'the hosts file'
    },
  }
}

export type NodeRole = ReturnType<typeof createNodeRole>
