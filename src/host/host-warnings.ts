import { listHealthWarnings } from '../scheduler/health/host-health.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { currentNotices } from '../views/placement-view.ts'

/** By topic: what the scheduler adds to the status of this host's node. `clock` is in Unix ms. */
export const listHostWarnings = (
  view: ClusterView,
  clock: number,
): [topic: string, warning: string | undefined][] => {
  const host = view.state.hosts.get(view.self)
  return Object.entries({
    notices: currentNotices(view, clock).map(({ text }) => text),
    health: listHealthWarnings(host ?? {}),
    networks: host?.network?.problems ?? [],
  }).map(([topic, texts]) => [topic, texts.join('; ') || undefined])
}
