import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { DashboardPreviousLogs } from '../protocol.ts'
import { formatTime } from './components.tsx'
import { LogBox } from './log-box.tsx'
import { LogLine } from './log-line.tsx'
import { postJson } from './requests.ts'

/** The log of one replaced or failed container of an item, at first of the newest. */
export const PreviousLog = ({ id, search }: { id: string; search: string }) => {
  const [container, setContainer] = useState<string>()
  const [logs, setLogs] = useState<DashboardPreviousLogs>()
  const [status, setStatus] = useState('Loading…')
  const box = useRef<HTMLDivElement>(null)

  useEffect(() => {
    const request = new AbortController()
    setStatus('Loading…')
    postJson<DashboardPreviousLogs>('/previous-logs', { id, container }, request.signal).then(
      (response) => {
        setLogs(response)
        setStatus(response.shown ? '' : 'No replaced or failed container was found.')
      },
      (error: Error) =>
        request.signal.aborted || setStatus(`The logs are unavailable: ${error.message}`),
    )
    return () => request.abort()
  }, [id, container])
  useLayoutEffect(() => {
    if (box.current) box.current.scrollTop = box.current.scrollHeight
  }, [logs, search])

  const lines = (status || !logs ? [] : logs.lines).filter(({ line }) =>
    line.toLowerCase().includes(search.toLowerCase()),
  )
  return (
    <>
      {logs?.shown && (
        <select
          class="containers"
          aria-label="Container"
          value={(status && container) || logs.shown}
          onChange={(event) => setContainer(event.currentTarget.value)}
        >
          {logs.containers.map(({ id, label, ended }) => (
            <option key={id} value={id}>
              {ended ? `${label}, ${formatTime(ended)}` : label}
            </option>
          ))}
        </select>
      )}
      {logs?.notes.map((note) => (
        <p key={note} class="note">
          {note}
        </p>
      ))}
      <LogBox
        lines={lines.map((line, index) => <LogLine key={index} {...line} search={search} />)}
        placeholder={status || (search ? 'No line contains this text.' : 'No lines.')}
        box={box}
      />
    </>
  )
}
