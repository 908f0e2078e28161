import type { HostClient } from '../../connect/api/host-client.ts'
import type { NextStep } from '../../lib/steps.ts'
import type { HostView } from '../../views/placement-view.ts'
import { listAddressedHosts } from './address/host-addresses.ts'

/** What `host ls` shows. `address` is where the other hosts reach it. */
export type VersionedHost = HostView & { address?: string }

export const listVersionedHosts = async (client: HostClient): Promise<VersionedHost[]> =>
  (await listAddressedHosts(client)).map(({ isSelf: _, gossip, ...view }) => ({
    ...view,
    ...(gossip && { address: gossip.addr }),
  }))

/** How to bring these hosts up to date. */
export const describeUpdates = (hosts: readonly HostView[]): NextStep[] =>
  hosts.flatMap(({ name, state }) => [
    { text: `update ${name} with`, command: `serfnode upgrade ${name}` },
    ...(state === 'gone'
      ? [
          {
            text: 'or if it is gone for good, give up its data',
            command: `serfnode host rm ${name}`,
          },
        ]
      : []),
  ])
