// Reads the host's name servers with a helper container, and gives them to the router.

import { runNodeHelper } from '../../../drivers/docker/helpers/node-helper.ts'
import { wakeOnDockerEvent } from '../../../drivers/docker/wake-on-event.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { createNameServerFollower } from '../../../network/router/follow-name-servers.ts'
import { createPreparedStarts } from '../../../network/router/prepared-starts.ts'
import type { Router } from '../../../network/router/router.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { toHelperEngine } from '../../network/advertise-context.ts'
import type { HostContext } from '../host-context.ts'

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
  const starts = createPreparedStarts(docker, follow, signal)

  return {
    readAhead: starts.readAhead,
    beforeStart: starts.beforeStart,
    /** The engine for the supervisor of replicas. */
    docker: starts.docker,
    onRouterChange: (): void => starts.onRouterChange(router.status().applied !== undefined),
    run: (): Promise<void> => {
      const wake = { now: starts.onStartEvent }
      return wakeOnDockerEvent({ docker, event: 'start', label: LABEL.replica, wake, log, signal })
    },
  }
}
