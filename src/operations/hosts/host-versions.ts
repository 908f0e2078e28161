import type { HostClient } from '../../connect/api/host-client.ts'
import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { VERSION } from '../../lib/version.ts'
import { UPGRADE_CAPABILITY } from '../../spec/service/capabilities.ts'
import type { HostView } from '../../views/placement-view.ts'
import { buildIdentityOf, isNewerVersion } from '../base-image/build-identity.ts'
import { type AddressedHost, engineOf, listAddressedHosts } from './address/host-addresses.ts'
import { hasCapability } from './check-capabilities.ts'

const ENGINE_TIMEOUT_MS = 5_000

/** What `host ls` shows. `address` is where the other hosts reach it. */
export type VersionedHost = HostView & { address?: string }

export const listVersionedHosts = async (client: HostClient): Promise<VersionedHost[]> =>
  Promise.all(
    (await listAddressedHosts(client)).map(async (host) => {
      const { isSelf: _, gossip, ...view } = host
      const version = host.version ?? (await askEngine(client, host))
      return { ...view, ...(version && { version }), ...(gossip && { address: gossip.addr }) }
    }),
  )

/** A node before 1.7.0 tells neither its own version nor that of others. */
const askEngine = async (client: HostClient, host: AddressedHost): Promise<string | undefined> => {
  if (!isHostReachable(host)) return undefined
  const signal = deadlineSignal(ENGINE_TIMEOUT_MS, client.signal)
  try {
    return buildIdentityOf(await requireHostNode(engineOf({ ...client, signal }, host), host.name))
      .version
  } catch {
    // The host is listed all the same.
    return undefined
  }
}

const isOutdated = (host: HostView): boolean =>
  host.version === undefined
    ? !hasCapability(host, UPGRADE_CAPABILITY)
    : isNewerVersion(VERSION, host.version)

/** `command` is how advice begins. */
export const describeOutdatedHosts = (
  hosts: readonly HostView[],
  command: string,
): string | undefined => {
  const names = hosts.filter((host) => !host.left && isOutdated(host)).map(({ name }) => name)
  if (names.length === 0) return undefined
  return `the Serfnode on ${names.join(', ')} is older than ${VERSION}; upgrade it with: ${command} upgrade`
}
