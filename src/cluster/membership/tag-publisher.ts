import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { Ports } from '../catalog/node-info.ts'
import { encodeTags, type NodeAdvertisement } from '../catalog/tags.ts'

export type TagPublisherOptions = {
  /** Writes the tags to the file that serf reads when it starts. */
  write(tags: Record<string, string>): Promise<void>
  /** Gives the change to the running serf; rejects when there is none. */
  send(change: { set: Record<string, string>; remove: string[] }): Promise<void>
  log: Logger
}

const RETRY_MS = 2_000
/** A log line names so many ports at most. */
const SHOWN = 10

const LEFT_OUT = 'this node has more ports than fit into its tags; other nodes ask it for the rest'
const UNTOLD = 'some ports are not advertised: they are neither tcp nor udp, or too many'

/** Tags that are removed when they are no longer wanted, such as those of a service that is hidden. */
const PASSING_TAGS = [
  'service',
  'service_port',
  'ports',
  'more_ports',
  'out',
  'peer_port',
  'fwd',
  'epoch',
  'lead',
  'founded',
  'stopping',
]

/**
 * Gives Serf the tags that describe this node, one change at a time. A change that is outdated before
 * its turn comes is skipped.
 */
export const createTagPublisher = ({ write, send, log }: TagPublisherOptions) => {
  let wanted: NodeAdvertisement | undefined
  let told = ''
  let turn: Promise<void> = Promise.resolve()
  let retry: NodeJS.Timeout | undefined

  const tellNewest = async (): Promise<void> => {
    if (!wanted) return
    const { tags, leftOut, untold } = encodeTags(wanted)
    const text = JSON.stringify(tags)
    if (text === told) return
    const isFirst = told === ''
    const { role, service_ip, ports } = wanted
    const remove = PASSING_TAGS.filter((tag) => !(tag in tags))
    // The running serf gets the tags even when the disk is full.
    const results = await Promise.allSettled([write(tags), send({ set: tags, remove })])
    const failed = results.find((result) => result.status === 'rejected')
    if (failed) throw failed.reason
    told = text
    sayPorts(LEFT_OUT, leftOut)
    sayPorts(UNTOLD, untold)
    // Nobody has seen it before.
    if (isFirst && service_ip === undefined) return
    const state =
      service_ip === undefined
        ? 'other nodes no longer see the service of this node'
        : 'other nodes now see the service of this node'
    log.info({ role, service_ip, ports: Object.keys(ports) }, state)
  }
  const sayPorts = (what: string, some: Ports): void => {
    const keys = Object.keys(some)
    if (keys.length > 0) log.warn({ count: keys.length, first: keys.slice(0, SHOWN) }, what)
  }
  const takeTurn = (): Promise<void> => {
    turn = turn.then(tellNewest).catch((error: unknown) => {
      log.debug(
        { error: describeError(error) },
        'could not update the tags of this node, trying again',
      )
      clearTimeout(retry)
      retry = setTimeout(takeTurn, RETRY_MS).unref()
    })
    return turn
  }
  return {
    /** Resolves when Serf has these facts or newer ones, or when that failed and will be retried. */
    publish: (facts: NodeAdvertisement): Promise<void> => {
      wanted = facts
      return takeTurn()
    },
    /** As `tell`, but does nothing before the first `tell`. */
    republish: async (facts: NodeAdvertisement): Promise<void> => {
      if (!wanted) return
      wanted = facts
      await takeTurn()
    },
    /** After a new connection to serf: sends what could not be sent before. */
    again: takeTurn,
  }
}
