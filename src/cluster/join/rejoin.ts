import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { newMemberId } from '../membership/member-name.ts'

/** Serf's advertise address. `serf_ip` is absent while the node has no network. */
type SerfAddress = { serf_ip?: string; serf_port: number }

type RejoinOptions<Address extends SerfAddress> = {
  /** The node name. */
  name: string
  /** The address that the node currently advertises. */
  advertised: SerfAddress
  /** Whether the node is known to be unreachable at that address. */
  hasProblem: boolean
  /** Makes the node reachable and returns its current address. Rejects if that fails. */
  resolveAddress(): Promise<Address>
  /** Makes Serf leave the cluster. */
  stopSerf(): Promise<void>
  /** Saves the new identity and address. */
  save(next: Address & { id: string; serf_ip: string }): Promise<void>
  /** Exits the agent, so that its supervisor restarts it. */
  restart(): void
  log: Logger
}

/**
 * Leaves the cluster and rejoins as a new member at the node's current address, because Serf quits
 * when it sees one member name at two addresses. Children keep running. The agent restarts, since
 * all of its components use the member name. Returns false if the address has not changed.
 */
export const rejoin = async <Address extends SerfAddress>(
  options: RejoinOptions<Address>,
): Promise<boolean> => {
  const { name, advertised, log } = options
  // Leave only once the node is known to be reachable at the new address.
  const current = await options.resolveAddress()
  const { serf_ip } = current
  const isSame = serf_ip === advertised.serf_ip && current.serf_port === advertised.serf_port
  if (serf_ip === undefined || (isSame && !options.hasProblem)) return false
  const id = newMemberId(name)
  const from = `${advertised.serf_ip}:${advertised.serf_port}`
  log.warn(
    { from, id },
    'the address of this node has changed: leaving the cluster and joining again',
  )
  try {
    await options.stopSerf()
    await options.save({ ...current, serf_ip, id })
  } catch (error) {
    log.error(
      { error: describeError(error) },
      'could not save the new address: the node joins again with the old one',
    )
  }
  options.restart()
  return true
}
