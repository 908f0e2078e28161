import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { Ports } from '../catalog/node-info.ts'
import { encodeTags, type NodeAdvertisement } from '../catalog/tags.ts'

export type TagPublisherOptions = {
  /** Writes the tags to the file that Serf reads when it starts. */
  write(tags: Record<string, string>): Promise<void>
  /** Sends the change to the running Serf. Rejects if there is none. */
  send(change: { set: Record<string, string>; remove: string[] }): Promise<void>
  log: Logger
}

const RETRY_MS = 2_000
const MAX_LOGGED_PORTS = 10

const OMITTED_PORTS_WARNING =
  'this node has more ports than fit into its tags; other nodes ask it for the rest'
const UNADVERTISED_PORTS_WARNING =
  'some ports are not advertised: they are neither tcp nor udp, or too many'

/** Tags that must be removed explicitly when they no longer apply, as for a hidden service. */
const OPTIONAL_TAGS = [
  'service',
  'service_port',
  'ports',
  'more_ports',
  'out',
  'details',
  'peer_port',
  'fwd',
  'epoch',
  'lead',
  'founded',
  'stopping',
]

/**
 * Publishes this node's advertisement as Serf tags, one change at a time. A change that is
 * superseded while it waits is skipped.
 */
export const createTagPublisher = ({ write, send, log }: TagPublisherOptions) => {
  let desired: NodeAdvertisement | undefined
  let publishedJson = ''
  let queue: Promise<void> = Promise.resolve()
  let retry: NodeJS.Timeout | undefined

  const publishLatest = async (): Promise<void> => {
    if (!desired) return
    const { tags, omitted, unadvertised } = encodeTags(desired)
    const json = JSON.stringify(tags)
    if (json === publishedJson) return
    const isFirst = publishedJson === ''
    const { role, service_ip, ports } = desired
    const remove = OPTIONAL_TAGS.filter((tag) => !(tag in tags))
    // The running Serf must get the tags even if the disk is full.
    const results = await Promise.allSettled([write(tags), send({ set: tags, remove })])
    const failed = results.find((result) => result.status === 'rejected')
    if (failed) throw failed.reason
    publishedJson = json
    warnAboutPorts(OMITTED_PORTS_WARNING, omitted)
    warnAboutPorts(UNADVERTISED_PORTS_WARNING, unadvertised)
    // The service was never visible, so there is nothing to log.
    if (isFirst && service_ip === undefined) return
    const message =
      service_ip === undefined
        ? 'other nodes no longer see the service of this node'
        : 'other nodes now see the service of this node'
    log.info({ role, service_ip, ports: Object.keys(ports) }, message)
  }
  const warnAboutPorts = (message: string, ports: Ports): void => {
    const keys = Object.keys(ports)
    if (keys.length > 0)
      log.warn({ count: keys.length, first: keys.slice(0, MAX_LOGGED_PORTS) }, message)
  }
  const flush = (): Promise<void> => {
    queue = queue.then(publishLatest).catch((error: unknown) => {
      log.debug(
        { error: describeError(error) },
        'could not update the tags of this node, trying again',
      )
      clearTimeout(retry)
      retry = setTimeout(flush, RETRY_MS).unref()
    })
    return queue
  }
  return {
    /** Resolves when Serf has these tags or newer ones, or when that failed and will be retried. */
    publish: (advertisement: NodeAdvertisement): Promise<void> => {
      desired = advertisement
      return flush()
    },
    /** Like `publish`, but does nothing before the first `publish`. */
    republish: async (advertisement: NodeAdvertisement): Promise<void> => {
      if (!desired) return
      desired = advertisement
      await flush()
    },
    /** Sends any change that is still pending. Call it after reconnecting to Serf. */
    flush,
  }
}
