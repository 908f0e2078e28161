/** The right that a route requires. `run` amounts to root on the host, so only the control socket grants it. */
export type RequiredRight = 'read' | 'events' | 'control' | 'run'

/**
 * The right that a listener grants. Two are for other nodes, and no route requires them: `peer`
 * allows reading, but no events, control or forwarding. `gossip` applies when the API is off, and
 * allows only the routes that nodes need from each other. `metrics` allows only `/metrics`.
 */
export type GrantedRight = RequiredRight | 'peer' | 'gossip' | 'metrics'

const IMPLIED_RIGHTS: Readonly<Record<Exclude<GrantedRight, 'gossip'>, readonly RequiredRight[]>> =
  {
    read: ['read'],
    events: ['read', 'events'],
    control: ['read', 'events', 'control'],
    run: ['read', 'events', 'control', 'run'],
    peer: ['read'],
    metrics: [],
  }

type RouteAccess = { right: RequiredRight; isNeededByPeers?: true; path?: string }

export const hasRight = (
  granted: GrantedRight,
  { right, isNeededByPeers, path }: RouteAccess,
): boolean =>
  (granted === 'metrics' && path === '/metrics') ||
  (isPeerRight(granted) && isNeededByPeers === true) ||
  (granted !== 'gossip' && IMPLIED_RIGHTS[granted].includes(right))

/** Whether the clients with this right are other nodes. */
export const isPeerRight = (granted: GrantedRight): boolean =>
  granted === 'peer' || granted === 'gossip'

const FORWARDED_HEADER = 'x-serfnode-handed-on'

/** Marks a request that a node forwards on behalf of one of its own clients. */
export const FORWARDED_HEADERS = { [FORWARDED_HEADER]: '1' } as const

/** Tells another node whose request this is. A client that sends it only limits itself. */
export const PROJECT_HEADER = 'x-serfnode-project'

/** Whether the request comes from another node on its own behalf. */
export const isDirectPeerRequest = ({
  right,
  header,
}: {
  right: GrantedRight
  header(name: string): string | undefined
}): boolean => isPeerRight(right) && header(FORWARDED_HEADER) === undefined
