import type { VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { byTime, type DashboardItem, type DashboardLogLine } from '../protocol.ts'
import { choose, useChoice } from './address.ts'
import { Section } from './components.tsx'
import { LogBox } from './log-box.tsx'
import { LogLine } from './log-line.tsx'
import { PreviousLog } from './previous-log.tsx'
import { streamJson, usePolling } from './requests.ts'
import { SearchBox } from './search-box.tsx'

const MAX_LINES = 500
const SEARCH_DEBOUNCE_MS = 250

type Row = { time: string; element: VNode }

export const hasPreviousLogs = ({ kind }: DashboardItem): boolean =>
  kind === 'service' || kind === 'replica'

/** Follows the log of an item. It stops scrolling while it is paused or scrolled up. */
export const Log = ({ item, isLive }: { item: DashboardItem; isLive: boolean }) => {
  const { id, kind, name } = item
  const previous = useChoice('previous')
  const showsPrevious = (previous !== undefined && hasPreviousLogs(item)) || !isLive
  const typed = useChoice('search') ?? ''
  const [search, setSearch] = useState(typed)
  const [rows, setRows] = useState<readonly Row[]>([])
  const [pausedRows, setPausedRows] = useState<readonly Row[]>()
  const box = useRef<HTMLDivElement>(null)
  const followedScrollTop = useRef(0)

  useEffect(() => {
    const timer = setTimeout(() => setSearch(typed), SEARCH_DEBOUNCE_MS)
    return () => clearTimeout(timer)
  }, [typed])
  useEffect(() => setPausedRows(undefined), [id, search, showsPrevious])
  usePolling(
    2_000,
    async (signal) => {
      if (showsPrevious) return
      let count = 0
      setRows([])
      for await (const lines of streamJson<DashboardLogLine[]>(
        '/log',
        { id, ...(search && { search }) },
        signal,
      )) {
        const added = lines.map((line) => ({
          time: line.time,
          element: <LogLine key={count++} {...line} search={search} />,
        }))
        setRows((before) => {
          const all = [...before, ...added]
          // The hosts of a service's replicas deliver their lines at different speeds.
          return (kind === 'service' ? all.sort(byTime) : all).slice(-MAX_LINES)
        })
      }
    },
    [id, search, showsPrevious],
  )
  useLayoutEffect(() => {
    if (pausedRows || !box.current) return
    box.current.scrollTop = box.current.scrollHeight
    followedScrollTop.current = box.current.scrollTop
  }, [rows, pausedRows])

  const onScroll = (): void => {
    if (!pausedRows && (box.current?.scrollTop ?? 0) < followedScrollTop.current - 20)
      setPausedRows(rows)
  }
  return (
    <Section title={`Log of ${name}`}>
      <div class="row">
        <SearchBox label="Search the log" />
        {!showsPrevious && (
          <button type="button" onClick={() => setPausedRows(pausedRows ? undefined : rows)}>
            {pausedRows ? 'Follow' : 'Pause'}
          </button>
        )}
        {isLive && hasPreviousLogs(item) && (
          <button type="button" onClick={() => choose('previous', showsPrevious ? undefined : '')}>
            {showsPrevious ? 'Current containers' : 'Previous containers'}
          </button>
        )}
      </div>
      {showsPrevious ? (
        <PreviousLog id={id} container={previous} search={search} />
      ) : (
        <LogBox
          lines={(pausedRows ?? rows).map(({ element }) => element)}
          placeholder={search ? 'No recent line contains this text.' : 'No lines yet.'}
          box={box}
          onScroll={onScroll}
        />
      )}
    </Section>
  )
}
