// Decides when the router gets the host's name servers: before a container starts, as in Docker.

import type { Docker } from '../../../drivers/docker/client.ts'
import { runNodeHelper } from '../../../drivers/docker/helpers/node-helper.ts'
import { wakeOnDockerEvent } from '../../../drivers/docker/wake-on-event.ts'
import { createWaker } from '../../../lib/async.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { monotonicNow } from '../../../lib/time.ts'
import { createNameServerFollower } from '../../../network/router/follow-name-servers.ts'
import type { Router } from '../../../network/router/router.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { toHelperEngine } from '../../network/advertise-context.ts'
import type { HostContext } from '../host-context.ts'

/** A container that starts with outdated name servers is better than none. */
const MAX_WAIT_MS = 10_000
const EVENT_DELAY_MS = 500
/** From when a host falls silent until its replicas have started elsewhere. */
const READ_AHEAD_MS = 6_000
const PRINT_SERVERS = embedScript('./name-servers.awk', import.meta.url)

export const openHostNameServers = ({ engine, node, signal }: HostContext, router: Router) => {
  const { docker } = engine
  const { boot, log } = node
  const { node: self, labels } = toHelperEngine(engine, boot)
  const helper = { docker, node: self, labels: labels.hostAddress, signal }

  /** In the host's network a container gets its resolv.conf, with the engine's `dns` setting applied. */
  const readHostServers = async (): Promise<string> => {
    const line = await runNodeHelper(helper, 'name-servers', {
      Entrypoint: ['awk', PRINT_SERVERS, '/etc/resolv.conf'],
      Cmd: [],
      HostConfig: { NetworkMode: 'host', LogConfig: { Type: 'json-file' } },
    })
    if (line?.startsWith('servers')) return line
    throw new Error(line ?? 'the helper container printed nothing')
  }

  const follow = createNameServerFollower({ docker, router, readHostServers, log, signal })
  let wasConfigured = false
  /** The starts that were prepared here, and whose events have not come yet. */
  const expectedStarts = new Set<symbol>()
  let ahead = { reading: Promise.resolve(), until: 0 }
  const read = (): Promise<void> => (monotonicNow() < ahead.until ? ahead.reading : follow())

  const beforeStart = async (): Promise<void> => {
    const done = createWaker()
    void read().then(done.now)
    await done.next(MAX_WAIT_MS, signal)
    signal.throwIfAborted()
  }

  const prepared = async (start: () => Promise<void>): Promise<void> => {
    await beforeStart()
    const token = Symbol()
    expectedStarts.add(token)
    // A failed start has no event, and that of a successful one comes on another connection.
    const expire = () => expectedStarts.delete(token)
    await start().finally(() => setTimeout(expire, EVENT_DELAY_MS).unref())
  }

  const preparing: Docker = {
    ...docker,
    startContainer: (id) => prepared(() => docker.startContainer(id)),
    restartContainer: (id, options) => prepared(() => docker.restartContainer(id, options)),
  }

  const onStart = (): void => {
    const [token] = expectedStarts
    if (token) expectedStarts.delete(token)
    else void follow()
  }

  return {
    beforeStart,
    /** Reads the servers for the starts of an expected failover, which then need not wait. */
    readAhead: (): void => {
      if (monotonicNow() >= ahead.until)
        ahead = { reading: follow(), until: monotonicNow() + READ_AHEAD_MS }
    },
    /** The engine for the supervisor of replicas. */
    docker: preparing,
    /** A router forgets the servers when it restarts. */
    onRouterChange: (): void => {
      const isConfigured = router.status().applied !== undefined
      if (isConfigured && !wasConfigured) void follow()
      wasConfigured = isConfigured
    },
    /** Catches up with the replicas that others start, as by `docker restart`. */
    run: (): Promise<void> => {
      const wake = { now: onStart }
      return wakeOnDockerEvent({ docker, event: 'start', label: LABEL.replica, wake, log, signal })
    },
  }
}
