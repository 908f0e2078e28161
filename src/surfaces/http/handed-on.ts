import { isPeerRight } from './right.ts'
import type { RouteRequest } from './route.ts'

const HEADER = 'x-serfnode-handed-on'

/** Goes with what a node asks of another for a caller of its own. */
export const FORWARDED_HEADERS = { [HEADER]: '1' } as const

/** Whether another node asks, and for itself. */
export const isDirectPeerRequest = ({
  right,
  header,
}: Pick<RouteRequest, 'right' | 'header'>): boolean =>
  isPeerRight(right) && header(HEADER) === undefined
