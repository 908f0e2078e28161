// Up to 1.1.0, for running hosts. Their nodes refuse a request with a field or an action that they do not know.
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { KeyVersion } from '../../spec/versions/versioned-keys.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'

type Cluster = Pick<PlacementView, 'self' | 'hosts'>

/** The fields that a request can do without. */
const FIELDS_SINCE: Readonly<Record<string, KeyVersion>> = {
  leaving: '1.1.0',
  user: '1.1.0',
  git: '1.9.4',
  removed: '1.9.4',
  queue: '1.9.4',
}

/** The actions of `/v1/projects/PROJECT/replicas`. `start` and `remove` came with `stop`, and `restart` with `shutdown`. */
const ACTIONS_SINCE = { stop: '1.1.0', shutdown: '1.9.4' } as const

/** Whether the node that has given this view is known to be at least of that version. */
export const isOwnNodeAtLeast = ({ self, hosts }: Cluster, version: KeyVersion): boolean =>
  hosts.some((host) => host.id === self && !isOlderThan(host, version))

export const acceptsField = (cluster: Cluster, name: string): boolean => {
  const since = FIELDS_SINCE[name]
  return since === undefined || isOwnNodeAtLeast(cluster, since)
}

export const omitNewerFields = <Body extends object>(cluster: Cluster, body: Body): Partial<Body> =>
  Object.fromEntries(
    Object.entries(body).filter(([name]) => acceptsField(cluster, name)),
  ) as Partial<Body>

export const acceptsAction = (host: HostView, action: keyof typeof ACTIONS_SINCE): boolean =>
  !isOlderThan(host, ACTIONS_SINCE[action])
