import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'
import type { SerfMessage } from '../membership/follow-serf.ts'
import { isLiveSerfnode, REACHABILITY_QUERY } from './reachability-check.ts'

export type ReachabilityResponderOptions = {
  members(): readonly Member[]
  respond(queryId: number, payload: Uint8Array): Promise<void>
  /** Whether somebody takes a TCP connection there. */
  answers(address: string): Promise<boolean>
  log: Logger
}

/** While this many addresses are being tried, further questions get no answer. */
const MOST_TRIES = 16
const MOST_VERDICTS = 256

/**
 * Answers nodes that ask whether they are reached from here, see `reach-check`: the function takes a
 * message, and tells whether it was one of those.
 */
export const createReachabilityResponder = ({
  members,
  respond,
  answers,
  log,
}: ReachabilityResponderOptions) => {
  const verdicts = new Map<string, boolean>()
  let tries = 0

  /** Once, however often the member asks. */
  const say = ({ id, name }: Member, address: string, isThere: boolean): void => {
    const last = verdicts.get(id)
    verdicts.delete(id)
    verdicts.set(id, isThere)
    const [oldest] = verdicts.keys()
    if (verdicts.size > MOST_VERDICTS && oldest !== undefined) verdicts.delete(oldest)
    if (last === isThere) return
    if (isThere) log.info({}, `${address} of ${name} is reachable from here`)
    else log.warn({}, `${address} of ${name} is not reachable from here`)
  }

  const answer = async (id: number, payload: Uint8Array): Promise<void> => {
    const asker = askerOf(payload, members())
    if (!asker || tries >= MOST_TRIES) return respond(id, Buffer.alloc(0))
    const address = joinHostPort(asker.addr, asker.port)
    tries++
    const isThere = await answers(address).finally(() => tries--)
    say(asker, address, isThere)
    await respond(id, Buffer.from(isThere ? 'yes' : 'no'))
  }

  return (message: SerfMessage): boolean => {
    if (message.type !== 'query' || message.name !== REACHABILITY_QUERY) return false
    answer(message.id, message.payload).catch((error: unknown) => {
      log.debug(
        { error: describeError(error) },
        'could not tell a new node whether it is reachable from here',
      )
    })
    return true
  }
}

/** Only members are tried, at the address that Serf has for them, so nobody can make us call strangers. */
const askerOf = (payload: Uint8Array, members: readonly Member[]): Member | undefined => {
  try {
    const { id } = JSON.parse(Buffer.from(payload).toString())
    return members.find((one) => one.id === id && isLiveSerfnode(one))
  } catch {
    return undefined // not one of our questions
  }
}
