import { splitAtMatch } from '../format.ts'
import type { DashboardLogLine } from '../protocol.ts'
import { formatTime } from './components.tsx'

const highlight = (line: string, search: string) => {
  const [before = line, match, after] = splitAtMatch(line, search) ?? []
  return [before, match && <mark key="match">{match}</mark>, after]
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
