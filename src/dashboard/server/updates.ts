import { isDeepStrictEqual } from 'node:util'
import { createWaker, runOnEachChange } from '../../lib/async.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import type { DashboardModel } from '../model/model.ts'
import { type DashboardUpdate, HEARTBEAT_MS } from '../protocol.ts'

/** What has changed for one browser, no faster than it reads. Null: nothing is known yet. */
export async function* streamUpdates(
  cluster: ClusterMonitor,
  mayControl: boolean,
  signal: AbortSignal,
): AsyncGenerator<DashboardUpdate | null> {
  const wake = createWaker()
  void runOnEachChange(cluster.look(signal), wake.now)
  let sent: DashboardModel | undefined
  for (; !signal.aborted; await wake.next(HEARTBEAT_MS, signal)) {
    const { picture, lost } = cluster.now()
    if (!picture) {
      yield lost ? { cluster: '', via: '', mayControl, lost, items: [], gone: [] } : null
      continue
    }
    const { items, moments, ...rest } = picture
    yield {
      ...rest,
      mayControl,
      lost,
      items: [...items.values()].filter((one) => !isDeepStrictEqual(one, sent?.items.get(one.id))),
      gone: [...(sent?.items.keys() ?? [])].filter((id) => !items.has(id)),
      ...(!isDeepStrictEqual(moments, sent?.moments) && { moments }),
    }
    sent = picture
  }
}
