import { useState } from 'preact/hooks'
import { STATUS_LEVELS, type TimelineEntry } from '../../history/timeline.ts'
import { type DashboardItem, type DashboardUpdate, HEARTBEAT_MS } from '../protocol.ts'
import { RejectedRequestError, streamJson, usePolling } from './requests.ts'

export type ItemMap = ReadonlyMap<string, DashboardItem>

/** The sum of all updates so far. An unchanged item keeps its identity. */
export type DashboardState = Omit<DashboardUpdate, 'items' | 'gone' | 'moments'> & {
  items: ItemMap
  moments: readonly TimelineEntry[]
  /** The state of the connection to `serfnode open`. */
  phase: 'connecting' | 'live' | 'disconnected' | 'refused'
}

const INITIAL_STATE: DashboardState = {
  cluster: '',
  via: '',
  mayControl: false,
  items: new Map(),
  moments: [],
  phase: 'connecting',
}

const applyUpdate = (
  before: DashboardState,
  { items, gone, moments = before.moments, problems = before.problems, ...rest }: DashboardUpdate,
): DashboardState => {
  if (items.length + gone.length === 0)
    return { ...rest, items: before.items, moments, problems, phase: 'live' }
  const next = new Map(before.items)
  for (const id of gone) next.delete(id)
  for (const item of items) next.set(item.id, item)
  return { ...rest, items: next, moments, problems, phase: 'live' }
}

export const useDashboardState = (): DashboardState => {
  const [dashboard, setDashboard] = useState(INITIAL_STATE)
  const setPhase = (phase: DashboardState['phase']) => setDashboard((last) => ({ ...last, phase }))
  usePolling(
    1_000,
    async (signal) => {
      // A connection can die silently, for example when a phone leaves the Wi-Fi.
      const watchdog = new AbortController()
      const startWatchdog = () => setTimeout(() => watchdog.abort(), 5 * HEARTBEAT_MS)
      let [current, timer] = [INITIAL_STATE, startWatchdog()]
      let finalPhase: DashboardState['phase'] = 'disconnected'
      try {
        for await (const update of streamJson<DashboardUpdate | null>(
          '/news',
          {},
          AbortSignal.any([signal, watchdog.signal]),
        )) {
          clearTimeout(timer)
          timer = startWatchdog()
          if (!update) continue
          current = applyUpdate(current, update)
          setDashboard(current)
        }
      } catch (error) {
        if (error instanceof RejectedRequestError) finalPhase = 'refused'
      }
      setPhase(signal.aborted ? 'connecting' : finalPhase)
    },
    [],
  )
  return dashboard
}

/** Otherwise the page is grey. */
export const isLive = ({ phase, lost }: DashboardState): boolean => phase === 'live' && !lost

export const getItems = (items: ItemMap, ids: readonly string[] = []): DashboardItem[] =>
  ids.flatMap((id) => items.get(id) ?? [])

export const displayKind = ({ kind, job, volume }: DashboardItem) =>
  job ? 'job' : volume ? 'volume' : kind

const { compare } = new Intl.Collator('en', { numeric: true })

/** Problems come first. Other items keep their position when they start or stop. */
export const byUrgency = (a: DashboardItem, b: DashboardItem): number => {
  const rank = ({ level }: DashboardItem): number =>
    Math.min(STATUS_LEVELS.indexOf(level), STATUS_LEVELS.indexOf('busy'))
  return rank(a) - rank(b) || compare(a.name, b.name)
}
