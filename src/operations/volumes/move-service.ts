import type { HostClient } from '../../connect/api/host-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import type { ReplicaView } from '../../views/placement-view.ts'
import type { StreamingContext } from '../context.ts'
import { formatError } from '../format-error.ts'
import { followTransfer } from './follow-transfer.ts'
import { findHostView, openHostAccess, type VolumeCluster } from './host-access.ts'

/** Without `to`, the host that has the data chooses. */
export const moveService = async (
  cluster: VolumeCluster,
  { service, from, to }: { service: string; from: string; to?: string | undefined },
  context: StreamingContext,
): Promise<void> => {
  const id = await (await openHostAccess(cluster, from)).request('move', { service, host: to })
  try {
    await followTransfer(cluster.local, id, context)
  } finally {
    if (context.signal.aborted)
      context.err.line(`the move goes on; to give it up: serfnode move --cancel ${service}`)
  }
}

const keyOf = ({ project, service }: Pick<ReplicaView, 'project' | 'service'>): string =>
  toServiceKey(project, service)

/** Moves the services with data off a host, one after the other. Resolves to whether all could go. */
export const moveAllData = async (
  local: HostClient,
  hostName: string,
  context: StreamingContext,
): Promise<boolean> => {
  const tried = new Set<string>()
  let isComplete = true
  for (;;) {
    const placement = await local.hosts()
    const { id: from } = findHostView(placement, hostName)
    const { volumes = [], replicas } = placement
    const globals = replicas.filter(({ only }) => only).map(keyOf)
    const service = [
      ...volumes.filter(({ host, state }) => host === from && state === 'used'),
      ...replicas.filter(
        ({ host, stuck, status }) => host === from && stuck && status?.state === 'running',
      ),
    ]
      .map(keyOf)
      .find((key) => !tried.has(key) && !globals.includes(key))
    if (service === undefined) return isComplete
    tried.add(service)
    try {
      await moveService({ local, placement }, { service, from }, context)
    } catch (error) {
      if (context.signal.aborted || !(error instanceof CommandError)) throw error
      for (const line of formatError(error, context.err)) context.err.line(line)
      isComplete = false
    }
  }
}
