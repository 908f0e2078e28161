import type { DashboardLogLine } from '../protocol.ts'
import { formatTime } from './components.tsx'

const highlight = (line: string, search: string) => {
  const index = search ? line.toLowerCase().indexOf(search.toLowerCase()) : -1
  return index < 0 ? (
    line
  ) : (
    <>
      {line.slice(0, index)}
      <mark>{line.slice(index, index + search.length)}</mark>
      {line.slice(index + search.length)}
    </>
  )
}

export const LogLine = ({
  time,
  stream,
  line,
  replica,
  search,
}: DashboardLogLine & { search: string }) => (
  <div class={stream}>
    <time>{formatTime(time)}</time> {replica && <b>{replica} </b>}
    {highlight(line, search)}
  </div>
)
