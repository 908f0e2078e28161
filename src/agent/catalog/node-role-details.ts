import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import type { RoleDetails } from '../../cluster/catalog/role-details.ts'
import { createNotifier } from '../../lib/feed.ts'
import type { Settings } from '../../spec/types.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'

export type NodeRoleDetailsOptions = {
  settings: Pick<Settings, 'api'>
  localNode: Pick<LocalNodeState, 'details'>
  catalog: Catalog
  channel: Pick<PeerChannel, 'fetch'>
  signal: AbortSignal
}

const MAX_DETAILS_BYTES = 1024 * 1024
const NONE: ReadonlyMap<string, RoleDetails> = new Map()

/** This node's details, and those of the others if it serves Consul's API. */
export const openRoleDetails = async (options: NodeRoleDetailsOptions) => {
  const { settings, catalog, channel, signal } = options
  const own = options.localNode.details
  if (!settings.api.consul) {
    const { changes } = createNotifier()
    return {
      own,
      snapshot: () => NONE,
      changes,
      isComplete: () => true,
      components: false as const,
    }
  }
  const { createDetailsFollower } = await import('../../cluster/catalog/consul/follow-details.ts')
  const { run, ...follower } = createDetailsFollower({
    catalog,
    fetch: async (member, until) =>
      member.id === catalog.snapshot().self
        ? own()
        : JSON.parse(String(await channel.fetch(member, '/v1/details', MAX_DETAILS_BYTES, until))),
    signal,
  })
  return { own, ...follower, components: { 'role details': run } }
}

export type NodeRoleDetails = Awaited<ReturnType<typeof openRoleDetails>>
