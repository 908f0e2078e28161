// A replica that has lost its host is down until it starts elsewhere, and the lost host may have been
// the only source of its image. Any other replica can wait for a fetch, and is spread as usual.

import { specImages } from '../spec/service/image-identity.ts'
import { isFetchOf, specCopies } from '../spec/service/mounted-paths.ts'
import { isDegraded } from './health/host-health.ts'
import { isDown } from './liveness.ts'
import type { Slot } from './slots.ts'
import type { ClusterView } from './view.ts'

type LocalityView = Pick<ClusterView, 'state' | 'liveness'>

/**
 * Whether these replicas, which are placed together, fail over and would wait there for an image.
 * Each host fetches the images of what may fail over to it, and lists those that it still lacks.
 */
export const delaysFailover = (
  members: readonly Slot[],
  hostId: string,
  view: LocalityView,
): boolean => {
  const { fetching = [] } = view.state.hosts.get(hostId) ?? {}
  if (fetching.length === 0 || !members.some((slot) => hasLostHost(slot, view))) return false
  const images = members.flatMap(({ service: { spec } }) => [
    ...specImages(spec),
    ...specCopies(spec),
  ])
  return images.some((image) => fetching.some((each) => isFetchOf(each, image)))
}

const hasLostHost = ({ claimants }: Slot, { state, liveness }: LocalityView): boolean =>
  claimants.some(({ host }) => isDown(liveness.get(host)) || isDegraded(state, host))
