import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { joinHostPort } from '../../lib/net.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { notRunningError, selectReplicas } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { bridgeToReplica } from './replica-bridge.ts'
import { LOOPBACK, servePort } from './serve-port.ts'
import { createServiceDialer, type DialTarget } from './service-dialer.ts'

export type PortPair = { local: number; remote: number }
type Forwarding = ProjectOptions & { service: string; ports: PortPair }

/** Opens the local port until the command ends. Resolves to its address once the service has accepted a connection. */
export const forwardPort = async (
  { service, ports, ...options }: Forwarding,
  context: OperationContext,
): Promise<string> => {
  const { signal, err } = context
  let { projectName } = options
  let hasSearched = false
  const findTargets = async (): Promise<DialTarget[]> => {
    if (hasSearched) await context.engine.cluster?.reconnect()
    hasSearched = true
    const replicas = await selectReplicas(
      service,
      { ...options, ...(projectName && { projectName }) },
      context,
    )
    // While this project's `db` has no container, the name must not come to mean another project's.
    projectName = replicas[0]?.project ?? projectName
    const running = replicas.filter(({ isUp }) => isUp)
    if (running.length === 0) throw notRunningError(service)
    return running.map((replica) => ({
      name: `${replica.container}:${ports.remote}`,
      bridge: bridgeToReplica(replica, ports.remote),
    }))
  }
  const dial = createServiceDialer({ findTargets, signal })
  const onError = (error: unknown): void => warn(err, describeError(error))
  const port = await servePort({ port: ports.local, dial, onError, signal }).catch(
    (error: unknown) => {
      throw explainListenError(error, ports)
    },
  )
  const probe = await dial()
  probe.destroy()
  return joinHostPort(LOOPBACK, port)
}

const LISTEN_FAILURES: Record<string, string> = {
  EADDRINUSE: 'another program uses it',
  EACCES: 'only root may use it',
}

const explainListenError = (error: unknown, { local, remote }: PortPair): unknown => {
  const reason = LISTEN_FAILURES[(error as NodeJS.ErrnoException).code ?? '']
  if (!reason) return error
  const other = local + (local < 50_000 ? 10_000 : -10_000)
  return new CommandError('conflict', `open port ${local} of this machine: ${reason}`, {
    hint: `put another local port first, such as ${other}:${remote}, or 0:${remote} for any free one`,
  })
}
