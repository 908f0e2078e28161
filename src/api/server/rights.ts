import type { RouteRequest } from './route.ts'

/** What a route needs. Who may `run` any container is root on the host: the control socket alone gives that. */
export type RequiredRight = 'read' | 'events' | 'control' | 'run'

/**
 * What a listener lets its callers do. `peer` is for other nodes: they read, raise nothing, control
 * nothing and have nothing handed on; so no route may ask for it. `gossip` is for them where the API
 * is off: they have only what gossip itself needs of each other.
 */
export type GrantedRight = RequiredRight | 'peer' | 'gossip'

const INCLUDED: Readonly<Record<Exclude<GrantedRight, 'gossip'>, readonly RequiredRight[]>> = {
  read: ['read'],
  events: ['read', 'events'],
  control: ['read', 'events', 'control'],
  run: ['read', 'events', 'control', 'run'],
  peer: ['read'],
}

type Asked = { right: RequiredRight; isForGossip?: true }

export const hasRight = (given: GrantedRight, { right, isForGossip }: Asked): boolean =>
  (isPeerRight(given) && isForGossip === true) ||
  (given !== 'gossip' && INCLUDED[given].includes(right))

/** Whether the callers are other nodes. */
export const isPeerRight = (given: GrantedRight): boolean => given === 'peer' || given === 'gossip'

const HEADER = 'x-serfnode-handed-on'

/** Goes with what a node asks of another for a caller of its own. */
export const FORWARDED_HEADERS = { [HEADER]: '1' } as const

/** Whether another node asks, and for itself. */
export const isDirectPeerRequest = ({
  right,
  header,
}: Pick<RouteRequest, 'right' | 'header'>): boolean =>
  isPeerRight(right) && header(HEADER) === undefined
