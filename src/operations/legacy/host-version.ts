// Up to 1.1.0, for running hosts. Their nodes tell neither their own version nor that of other hosts.
import type { HostClient } from '../../connect/api/host-client.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { buildIdentityOf } from '../base-image/build-identity.ts'
import { type AddressedHost, engineOf } from '../hosts/address/host-addresses.ts'

const ENGINE_TIMEOUT_MS = 5_000

/** Reads the label of the host's node. Undefined if its engine does not answer. */
export const askEngineForVersion = async (
  client: HostClient,
  host: AddressedHost,
): Promise<string | undefined> => {
  if (!isHostReachable(host)) return undefined
  const signal = deadlineSignal(ENGINE_TIMEOUT_MS, client.signal)
  return requireHostNode(engineOf({ ...client, signal }, host), host.name).then(
    (node) => buildIdentityOf(node).version,
    () => undefined,
  )
}
