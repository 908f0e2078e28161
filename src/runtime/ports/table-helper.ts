// The node cannot see its host's network namespace, so a helper container there runs the script
// `port-table`. An update changes the table several times, so the helper stays for a few seconds.

import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { removeHelper, startHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { isAddress } from '../../lib/ip.ts'
import { LABEL } from '../labels.ts'
import { REPLICA_NETWORK } from '../replicas/replica-network.ts'

class PortTableError extends SerfnodeError<'script'> {}

export type TableHelperDocker = Pick<
  Docker,
  'createContainer' | 'startContainer' | 'removeContainer' | 'exec' | 'inspectNetwork'
>

export const TABLE_HELPER_NAME = 'serfnode-port-table'
const IDLE_MS = 5_000
/** It exits and is removed after this time even if its node is killed. */
const LIFETIME_S = 60
const SCRIPT_TIMEOUT_MS = 10_000
const MAX_AGE_MS = LIFETIME_S * 1000 - SCRIPT_TIMEOUT_MS

export const createTableHelper = (docker: TableHelperDocker, image: string) => {
  const inTurn = createSerialQueue()
  let running: { id: string; startedAt: number } | undefined
  let idleTimer: NodeJS.Timeout | undefined

  const stop = async (): Promise<void> => {
    clearTimeout(idleTimer)
    const id = running?.id
    running = undefined
    if (id === undefined) return
    await removeHelper(docker, id).catch(() => {
      // It removes itself when its lifetime ends.
    })
  }

  const start = async (): Promise<string> => {
    if (running && performance.now() - running.startedAt < MAX_AGE_MS) return running.id
    await stop()
    const startedAt = performance.now()
    const config = helperContainer(image)
    const id = await startHelper(docker, { name: TABLE_HELPER_NAME, config, onConflict: 'replace' })
    running = { id, startedAt }
    return id
  }

  const use = <T>(action: (id: string) => Promise<T>): Promise<T> =>
    inTurn(async () => {
      clearTimeout(idleTimer)
      try {
        const result = await action(await start())
        idleTimer = setTimeout(() => void inTurn(stop), IDLE_MS).unref()
        return result
      } catch (error) {
        await stop()
        throw error
      }
    })

  const runScript = (args: string[], stdin?: string): Promise<string> =>
    use(async (id) => {
      const { exitCode, stdout, stderr } = await docker.exec(id, {
        cmd: ['/usr/lib/serfnode/port-table', ...args],
        ...(stdin && { stdin }),
        timeoutMs: SCRIPT_TIMEOUT_MS,
      })
      if (exitCode === 0) return stdout
      const [reason = ''] = `${stderr}${stdout}`.split('\n')
      throw new PortTableError('script', reason.replace(/^\S+ Error: /, '').slice(0, 200))
    })

  return {
    start: (): Promise<void> => use(async () => {}),
    /** Replaces the content of this engine's table. '' removes the table. */
    set: async (content: string): Promise<void> => {
      const { Id } = await docker.inspectNetwork(REPLICA_NETWORK)
      await runScript(['set', Id.slice(0, 12)], content)
    },
    /** The addresses to which the host forwards an open TCP connection. */
    listConnected: async (): Promise<string[]> =>
      (await runScript(['connected'])).split('\n').filter((line) => isAddress(line)),
    close: (): Promise<void> => inTurn(stop),
  }
}

const helperContainer = (image: string): ContainerCreate =>
  helperConfig({
    Image: image,
    User: '0:0',
    Entrypoint: ['sleep'],
    Cmd: [String(LIFETIME_S)],
    Labels: { [LABEL.helper]: 'port-table' },
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: 'host',
      UsernsMode: 'host',
      AutoRemove: true,
      CapAdd: ['NET_ADMIN'],
      LogConfig: { Type: 'none' },
    },
  })

/** Why an engine's containers cannot be reached by a table in the host's namespace. */
export const findTableObstacle = async (
  docker: Pick<Docker, 'version' | 'info'>,
): Promise<string | undefined> => {
  const [{ Components }, { SecurityOptions }] = await Promise.all([docker.version(), docker.info()])
  if (Components?.some(({ Name }) => /podman/i.test(Name))) return 'the engine is Podman'
  return SecurityOptions?.includes('name=rootless') ? 'the engine is rootless' : undefined
}

/**
 * Whether the network `serfnode` predates the node, so that an earlier node may have left its table.
 * Networks survive when the engine switches its image store, and containers do not.
 */
export const isNetworkOlder = async (
  docker: Pick<Docker, 'inspectNetwork'>,
  nodeCreatedAt: string,
): Promise<boolean> => {
  const { Created = '' } = await docker.inspectNetwork(REPLICA_NETWORK)
  return Date.parse(Created) < Date.parse(nodeCreatedAt)
}
