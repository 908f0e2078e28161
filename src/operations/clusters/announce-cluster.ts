import { createHostClient } from '../../connect/api/host-client.ts'
import { type HostProbe, mayBeBehind, probeHost } from '../../connect/clusters/probe-host.ts'
import type { ConnectContext } from '../../connect/context.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import { spreadClusterName } from './name-cluster.ts'

const TIMEOUT_MS = 5_000

/**
 * Says which cluster a command is about to change, if it has a name. Also gives the name to hosts that
 * lack it, since the command may remove the last one that has it.
 */
export const announceCluster = async (
  known: HostProbe | undefined,
  context: ConnectContext,
): Promise<void> => {
  const docker = await context.docker()
  const signal = deadlineSignal(TIMEOUT_MS, context.signal)
  try {
    const { nodeId, roster } = known ?? (await probeHost(docker, signal))
    const identity = findClusterIdentity(roster.hosts)
    if (!identity) return
    const host = roster.hosts.find(({ id }) => id === roster.self)?.name ?? roster.self
    if (!context.err.hidesProgress) context.err.line(`cluster ${identity.name}, through ${host}`)
    if (!mayBeBehind(roster))
      await spreadClusterName(createHostClient(docker, nodeId, signal), identity, roster.hosts)
  } catch {
    // The command itself starts a missing node, or says what is wrong with it.
  }
}
