import { describeSilence, withTimeout } from '../../connect/api/host-client.ts'
import { isRefusal } from '../../connect/api/node-error.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import type { ConnectContext } from '../../connect/context.ts'
import { warnOfPartialView } from '../../connect/engine/cluster-engines.ts'
import { findHost } from '../../connect/nodes/find-host.ts'
import type { DiagnosedPlacement } from '../../views/diagnosis/problem.ts'
import type { Machines } from '../../views/text/machines.ts'

export type PlacedCluster = { placement: DiagnosedPlacement; machines: Machines }

const RESPONSE_TIMEOUT_MS = 15_000

/** Asks this engine's host node for all hosts and replicas, and warns if it does not answer. */
export const fetchPlacement = async (
  context: ConnectContext,
): Promise<{ cluster?: PlacedCluster; isPartial?: boolean }> => {
  const host = await findHost(context)
  if (!host) return {}
  const client = withTimeout(host, RESPONSE_TIMEOUT_MS)
  try {
    const placement = await client.hosts()
    return { cluster: { placement, machines: await client.machines(placement.hosts) } }
  } catch (error) {
    context.signal.throwIfAborted()
    // It cannot run services, and its warnings say why.
    if (isRefusal(error)) return {}
    warnOfPartialView(describeSilence(error, commandPrefix(context)), context)
    return { isPartial: true }
  }
}
