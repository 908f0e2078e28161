import type { VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { DashboardItem, DashboardLogLine } from '../protocol.ts'
import { clockOf, Section } from './components.tsx'
import { follow, useRepeated } from './requests.ts'

const KEPT = 500
const TYPING_MS = 250

const marked = (line: string, search: string) => {
  const at = search ? line.toLowerCase().indexOf(search.toLowerCase()) : -1
  return at < 0 ? (
    line
  ) : (
    <>
      {line.slice(0, at)}
      <mark>{line.slice(at, at + search.length)}</mark>
      {line.slice(at + search.length)}
    </>
  )
}

/** The output of an item as it is written. It stands still while it is paused or scrolled up. */
export const Log = ({ item: { id, name } }: { item: DashboardItem }) => {
  const [typed, setTyped] = useState('')
  const [search, setSearch] = useState('')
  const [rows, setRows] = useState<readonly VNode[]>([])
  const [held, setHeld] = useState<readonly VNode[]>()
  const box = useRef<HTMLDivElement>(null)
  const top = useRef(0)

  useEffect(() => {
    const timer = setTimeout(() => setSearch(typed), TYPING_MS)
    return () => clearTimeout(timer)
  }, [typed])
  useEffect(() => setHeld(undefined), [id, search])
  useRepeated(
    2_000,
    async (signal) => {
      let count = 0
      setRows([])
      for await (const lines of follow<DashboardLogLine[]>(
        '/log',
        { id, ...(search && { search }) },
        signal,
      )) {
        const news = lines.map(({ time, stream, line }) => (
          <div key={count++} class={stream}>
            <time>{clockOf(time)}</time> {marked(line, search)}
          </div>
        ))
        setRows((before) => [...before, ...news].slice(-KEPT))
      }
    },
    [id, search],
  )
  useLayoutEffect(() => {
    if (held || !box.current) return
    box.current.scrollTop = box.current.scrollHeight
    top.current = box.current.scrollTop
  }, [rows, held])

  const onScroll = (): void => {
    if (!held && (box.current?.scrollTop ?? 0) < top.current - 20) setHeld(rows)
  }
  return (
    <Section title={`Log of ${name}`}>
      <div class="row">
        <input
          type="search"
          aria-label="Search the log"
          placeholder="Search the log ( / )"
          maxLength={200}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        <button type="button" onClick={() => setHeld(held ? undefined : rows)}>
          {held ? 'Follow' : 'Pause'}
        </button>
      </div>
      <div
        class="log"
        role="log"
        aria-live="off"
        aria-label="Lines"
        ref={box}
        onScroll={onScroll}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: so that the keyboard can scroll it
        tabIndex={0}
      >
        {held ?? rows}
        {rows.length === 0 && (
          <span class="quiet">{search ? 'No recent line has this text.' : 'No lines yet.'}</span>
        )}
      </div>
    </Section>
  )
}
