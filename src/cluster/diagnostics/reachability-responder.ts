import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'
import type { SerfUserMessage } from '../membership/follow-serf.ts'
import { isLiveSerfnode, REACHABILITY_QUERY } from './reachability-check.ts'

export type ReachabilityResponderOptions = {
  members(): readonly Member[]
  respond(queryId: number, payload: Uint8Array): Promise<void>
  /** Whether a TCP connection to the address succeeds. */
  canConnect(address: string): Promise<boolean>
  log: Logger
}

/** While this many connection attempts are in flight, further queries get an empty answer. */
const MAX_CONCURRENT_PROBES = 16
const MAX_REMEMBERED_RESULTS = 256

/**
 * Answers the query of reachability-check.ts. The returned function takes any Serf message and
 * returns whether it was such a query.
 */
export const createReachabilityResponder = ({
  members,
  respond,
  canConnect,
  log,
}: ReachabilityResponderOptions) => {
  const results = new Map<string, boolean>()
  let activeProbes = 0

  /** Logs only when the result for a member changes, however often it asks. */
  const logResult = ({ id, name }: Member, address: string, isReachable: boolean): void => {
    const last = results.get(id)
    results.delete(id)
    results.set(id, isReachable)
    const [oldest] = results.keys()
    if (results.size > MAX_REMEMBERED_RESULTS && oldest !== undefined) results.delete(oldest)
    if (last === isReachable) return
    if (isReachable) log.info({}, `${address} of ${name} is reachable from here`)
    else log.warn({}, `${address} of ${name} is not reachable from here`)
  }

  const answer = async (id: number, payload: Uint8Array): Promise<void> => {
    const requester = findRequester(payload, members())
    if (!requester || activeProbes >= MAX_CONCURRENT_PROBES) return respond(id, Buffer.alloc(0))
    const address = joinHostPort(requester.addr, requester.port)
    activeProbes++
    const isReachable = await canConnect(address).finally(() => activeProbes--)
    logResult(requester, address, isReachable)
    await respond(id, Buffer.from(isReachable ? 'yes' : 'no'))
  }

  return (message: SerfUserMessage): boolean => {
    if (message.type !== 'query' || message.name !== REACHABILITY_QUERY) return false
    answer(message.id, message.payload).catch((error: unknown) => {
      log.debug(
        { error: describeError(error) },
        'could not answer the reachability query of a new node',
      )
    })
    return true
  }
}

/** Only members are probed, at their address in Serf, so a query cannot aim us at other hosts. */
const findRequester = (payload: Uint8Array, members: readonly Member[]): Member | undefined => {
  try {
    const { id } = JSON.parse(Buffer.from(payload).toString())
    return members.find((member) => member.id === id && isLiveSerfnode(member))
  } catch {
    return undefined // Not a query from a Serfnode.
  }
}
