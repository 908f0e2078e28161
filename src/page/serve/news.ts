import { isDeepStrictEqual } from 'node:util'
import { atEachChange } from '../../lib/at-each-change.ts'
import { waker } from '../../lib/waker.ts'
import type { Cluster } from '../gather/cluster.ts'
import type { Picture } from '../picture/picture.ts'
import { BEAT_MS, type News } from '../wire.ts'

/** What has changed for one browser, no faster than it reads. Null: nothing is known yet. */
export async function* followNews(
  cluster: Cluster,
  mayControl: boolean,
  signal: AbortSignal,
): AsyncGenerator<News | null> {
  const wake = waker()
  void atEachChange(cluster.look(signal), wake.now)
  let sent: Picture | undefined
  for (; !signal.aborted; await wake.next(BEAT_MS, signal)) {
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
