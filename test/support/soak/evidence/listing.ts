import type { PlacementView } from '../../../../src/views/placement-view.ts'
import type { LabHost } from '../../lab/host.ts'
import { run } from '../../lab/shop.ts'

/** What `ps` says on a host. It is what the invariants check, never what they rely on. */
export type Listing = { host: string; view: Omit<PlacementView, 'self' | 'notices'> }

export const readListing = async (host: LabHost): Promise<Listing> => ({
  host: host.name,
  view: JSON.parse(await run(host, 'ps', '--services', '--json')),
})
