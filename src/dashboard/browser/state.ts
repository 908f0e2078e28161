import { useState } from 'preact/hooks'
import { STATUS_LEVELS, type TimelineEntry } from '../../history/timeline.ts'
import { type DashboardItem, type DashboardUpdate, HEARTBEAT_MS } from '../protocol.ts'
import { follow, Refusal, useRepeated } from './requests.ts'

export type Items = ReadonlyMap<string, DashboardItem>

/** All news so far. An item is the same object as long as it does not change. */
export type Shown = Omit<DashboardUpdate, 'items' | 'gone' | 'moments'> & {
  items: Items
  moments: readonly TimelineEntry[]
  /** Of the way to `serfnode open`. */
  phase: 'asking' | 'live' | 'ended' | 'refused'
}

const NOTHING: Shown = {
  cluster: '',
  via: '',
  mayControl: false,
  items: new Map(),
  moments: [],
  phase: 'asking',
}

const after = (
  before: Shown,
  { items, gone, moments = before.moments, ...rest }: DashboardUpdate,
): Shown => {
  if (items.length + gone.length === 0)
    return { ...rest, items: before.items, moments, phase: 'live' }
  const next = new Map(before.items)
  for (const id of gone) next.delete(id)
  for (const item of items) next.set(item.id, item)
  return { ...rest, items: next, moments, phase: 'live' }
}

export const useCluster = (): Shown => {
  const [shown, setShown] = useState(NOTHING)
  const become = (phase: Shown['phase']) => setShown((last) => ({ ...last, phase }))
  useRepeated(
    1_000,
    async (signal) => {
      // A connection may die without a word, as when a phone leaves the room.
      const silent = new AbortController()
      const wait = () => setTimeout(() => silent.abort(), 5 * HEARTBEAT_MS)
      let [now, timer] = [NOTHING, wait()]
      let end: Shown['phase'] = 'ended'
      try {
        for await (const news of follow<DashboardUpdate | null>(
          '/news',
          {},
          AbortSignal.any([signal, silent.signal]),
        )) {
          clearTimeout(timer)
          timer = wait()
          if (!news) continue
          now = after(now, news)
          setShown(now)
        }
      } catch (error) {
        if (error instanceof Refusal) end = 'refused'
      }
      become(signal.aborted ? 'asking' : end)
    },
    [],
  )
  return shown
}

export const itemsOf = (items: Items, ids: readonly string[] = []): DashboardItem[] =>
  ids.flatMap((id) => items.get(id) ?? [])

const { compare } = new Intl.Collator('en', { numeric: true })

/** Trouble first. Others keep their places when they start or stop. */
export const byUrgency = (a: DashboardItem, b: DashboardItem): number => {
  const rank = ({ level }: DashboardItem): number =>
    Math.min(STATUS_LEVELS.indexOf(level), STATUS_LEVELS.indexOf('busy'))
  return rank(a) - rank(b) || compare(a.name, b.name)
}
