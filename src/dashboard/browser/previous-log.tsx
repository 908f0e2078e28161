import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { splitAtMatch } from '../format.ts'
import type { DashboardPreviousLogs } from '../protocol.ts'
import { choose } from './address.ts'
import { formatTime } from './components.tsx'
import { LogBox } from './log-box.tsx'
import { LogLine } from './log-line.tsx'
import { postJson, usePolling } from './requests.ts'

type PreviousLogProps = { id: string; container: string | undefined; search: string }

/** The log of one replaced or failed container of an item, at first of the newest. */
export const PreviousLog = ({ id, container, search }: PreviousLogProps) => {
  const [logs, setLogs] = useState<DashboardPreviousLogs>()
  const [status, setStatus] = useState('Loading…')
  const box = useRef<HTMLDivElement>(null)

  usePolling(
    5_000,
    async (signal) => {
      try {
        const read = await postJson<DashboardPreviousLogs>(
          '/previous-logs',
          { id, container: container || undefined },
          signal,
        )
        setLogs(read)
        setStatus(read.shown ? '' : 'No replaced or failed container was found.')
        // A newer container joins the list, and does not replace the log that is being read.
        if (read.shown && container === '' && !signal.aborted) choose('previous', read.shown)
      } catch (error) {
        if (!signal.aborted) setStatus(`The logs are unavailable: ${(error as Error).message}`)
      }
    },
    [id, container],
  )
  useLayoutEffect(() => {
    if (box.current) box.current.scrollTop = box.current.scrollHeight
  }, [logs?.shown, status, search])

  const lines = (status || !logs ? [] : logs.lines).filter(({ line }) => splitAtMatch(line, search))
  return (
    <>
      {logs?.shown && (
        <select
          class="containers"
          aria-label="Container"
          value={(status && container) || logs.shown}
          onChange={(event) => {
            setStatus('Loading…')
            choose('previous', event.currentTarget.value)
          }}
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
