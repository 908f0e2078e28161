import { isDeepStrictEqual } from 'node:util'
import { createWaker, runOnEachChange } from '../../lib/async.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import type { DashboardModel } from '../model/model.ts'
import { type DashboardUpdate, HEARTBEAT_MS } from '../protocol.ts'
import type { Outcomes } from './outcomes.ts'

/** Yields the changes for one browser, no faster than it reads them. Null means that nothing is known yet. */
export async function* streamUpdates(
  cluster: ClusterMonitor,
  outcomes: Outcomes,
  {
    mayControl,
    ...prefixes
  }: Pick<DashboardUpdate, 'mayControl' | 'commandPrefix' | 'prefixAfterLoss'>,
  signal: AbortSignal,
): AsyncGenerator<DashboardUpdate | null> {
  const wake = createWaker()
  void runOnEachChange(cluster.subscribe(signal), wake.now)
  void runOnEachChange(outcomes.changes(signal), wake.now)
  let sent: DashboardModel | undefined
  for (; !signal.aborted; await wake.next(HEARTBEAT_MS, signal)) {
    const { model, lost } = cluster.current()
    if (!model) {
      const empty = { cluster: '', via: '', mayControl, items: [], gone: [] }
      yield lost ? { ...empty, lost, outcomes: outcomes.list() } : null
      continue
    }
    const { items, moments, problems, ...rest } = model
    yield {
      ...rest,
      mayControl,
      ...prefixes,
      lost,
      outcomes: outcomes.list(),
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
