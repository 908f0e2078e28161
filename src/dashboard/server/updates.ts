import { isDeepStrictEqual } from 'node:util'
import { createWaker, runOnEachChange } from '../../lib/async.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import type { DashboardModel } from '../model/model.ts'
import { type DashboardUpdate, HEARTBEAT_MS } from '../protocol.ts'

/** Yields the changes for one browser, no faster than it reads them. Null means that nothing is known yet. */
export async function* streamUpdates(
  cluster: ClusterMonitor,
  {
    mayControl,
    ...prefixes
  }: Pick<DashboardUpdate, 'mayControl' | 'commandPrefix' | 'prefixAfterLoss'>,
  signal: AbortSignal,
): AsyncGenerator<DashboardUpdate | null> {
  const wake = createWaker()
  void runOnEachChange(cluster.subscribe(signal), wake.now)
  let sent: DashboardModel | undefined
  for (; !signal.aborted; await wake.next(HEARTBEAT_MS, signal)) {
    const { model, lost } = cluster.current()
    if (!model) {
      yield lost ? { cluster: '', via: '', mayControl, lost, items: [], gone: [] } : null
      continue
    }
    const { items, moments, problems, ...rest } = model
    yield {
      ...rest,
      mayControl,
      ...prefixes,
      lost,
      items: [...items.values()].filter(
        (item) => !isDeepStrictEqual(item, sent?.items.get(item.id)),
      ),
      gone: [...(sent?.items.keys() ?? [])].filter((id) => !items.has(id)),
      ...(!isDeepStrictEqual(moments, sent?.moments) && { moments }),
      ...(!isDeepStrictEqual(problems, sent?.problems) && { problems }),
    }
    sent = model
  }
}
