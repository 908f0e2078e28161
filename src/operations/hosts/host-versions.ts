import type { HostClient } from '../../connect/api/host-client.ts'
import { VERSION } from '../../lib/version.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { HostView } from '../../views/placement-view.ts'
import { isNewerVersion } from '../base-image/build-identity.ts'
import { askEngineForVersion } from '../legacy/host-version.ts'
import { listAddressedHosts } from './address/host-addresses.ts'

/** What `host ls` shows. `address` is where the other hosts reach it. */
export type VersionedHost = HostView & { address?: string }

export const listVersionedHosts = async (client: HostClient): Promise<VersionedHost[]> =>
  Promise.all(
    (await listAddressedHosts(client)).map(async (host) => {
      const { isSelf: _, gossip, ...view } = host
      const version = host.version ?? (await askEngineForVersion(client, host))
      return { ...view, ...(version && { version }), ...(gossip && { address: gossip.addr }) }
    }),
  )

const isOutdated = (host: HostView): boolean =>
  host.version === undefined ? isOlderThan(host, '1.9.4') : isNewerVersion(VERSION, host.version)

/** `command` is how advice begins. */
export const describeOutdatedHosts = (
  hosts: readonly HostView[],
  command: string,
): string | undefined => {
  const names = hosts.filter((host) => !host.left && isOutdated(host)).map(({ name }) => name)
  if (names.length === 0) return undefined
  return `the Serfnode on ${names.join(', ')} is older than ${VERSION}; upgrade it with: ${command} upgrade`
}
