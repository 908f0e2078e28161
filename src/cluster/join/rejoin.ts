import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { newMemberId } from '../membership/member-name.ts'

/** Where others reach serf; `serf_ip` is absent while the node has no network. */
type Place = { serf_ip?: string; serf_port: number }

export type RejoinOptions<Found extends Place> = {
  /** The node's human name. */
  name: string
  /** Where others were told to find it. */
  advertised: Place
  /** Whether it was not reached as it should be. */
  hasProblem: boolean
  /** How the node is reached now; rejects while it is not. */
  reach(): Promise<Found>
  /** Lets serf leave the cluster. */
  stopSerf(): Promise<void>
  /** Removes what serf is started with; an agent that finds none writes it anew. */
  removeConfig(): Promise<void>
  /** Keeps who the node is from now on. */
  save(next: Found & { id: string; serf_ip: string }): Promise<void>
  /** Ends the agent, for its supervisor to start it again. */
  restart(): void
  log: Logger
}

/**
 * Leaves the cluster and comes back as a new member at the address that the node has now, because serf
 * quits when it sees one member name at two addresses. Children keep running. The agent is started again,
 * since all of it uses the member's name. False: others still find the node where it is, so it stays.
 */
export const rejoin = async <Found extends Place>(
  options: RejoinOptions<Found>,
): Promise<boolean> => {
  const { name, advertised, log } = options
  // The node leaves only when it is certain that it is reached at the new address.
  const found = await options.reach()
  const { serf_ip } = found
  const isSame = serf_ip === advertised.serf_ip && found.serf_port === advertised.serf_port
  if (serf_ip === undefined || (isSame && !options.hasProblem)) return false
  const id = newMemberId(name)
  const from = `${advertised.serf_ip}:${advertised.serf_port}`
  log.warn(
    { from, id },
    'the address of this node has changed: it leaves the cluster and joins again',
  )
  try {
    await options.stopSerf()
    // Before the rest is saved: whichever member the next agent is, it writes its own.
    await options.removeConfig()
    await options.save({ ...found, serf_ip, id })
  } catch (error) {
    log.error(
      { error: describeError(error) },
      'could not save the new address: the node joins again with the old one',
    )
  }
  options.restart()
  return true
}
