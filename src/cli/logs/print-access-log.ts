import { printable } from '../../lib/terminal/printable.ts'
import { type AccessEntry, readAccessLog } from '../../operations/logs/access-log.ts'
import type { CommandContext } from '../command.ts'

/** `2027-01-31T12:00:00.123Z h1 198.51.100.7 200 GET shop.example.com/cart 12ms 5120B shop/web`. */
export const formatAccessEntry = (entry: AccessEntry): string => {
  const { time, host, address, name = '-' } = entry
  const rest =
    'error' in entry
      ? ['failed', name, entry.error]
      : [
          entry.status,
          entry.method,
          name + entry.path,
          `${entry.duration_ms}ms`,
          `${entry.bytes}B`,
          entry.service ?? '-',
        ]
  return printable([time.replace(/(\.\d{3})\d+/, '$1'), host, address, ...rest].join(' '))
}

export const printAccessLog = async (
  { json, ...request }: Parameters<typeof readAccessLog>[0] & { json: boolean },
  context: CommandContext,
): Promise<void> => {
  const print = (entry: AccessEntry): void =>
    context.out.print(json ? JSON.stringify(entry) : formatAccessEntry(entry))
  if ((await readAccessLog(request, print, context)) === 0 && !request.follow)
    context.err.line(
      `no request was logged; only a route with access_log: true logs them${request.names.length > 0 ? ', under the name in its URL' : ''}`,
    )
}
