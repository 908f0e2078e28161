// How the command and the dashboard describe a replaced or failed container.

import { formatRelease } from '../../views/text/release-id.ts'
import type { HostedLog } from './previous-logs.ts'

/** `shop/web-1 on h2, release 3` */
export const namePreviousLog = (log: HostedLog): string => {
  const replica = `${log.project}/${log.service}-${log.number} on ${log.host}, ${formatRelease(log)}`
  return log.hook ? `${log.hook} of ${replica}` : replica
}

export const listLogGaps = ({ truncated, problem }: HostedLog): string[] => [
  ...(truncated ? ['earlier lines are beyond the size limit'] : []),
  ...(problem ? [`lines are missing: ${problem}`] : []),
]
