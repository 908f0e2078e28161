import type { Docker } from '../../docker/client.ts'
import { logLines } from '../../docker/log-lines.ts'
import type { Screen } from '../screen.ts'

/** The end of a container's log, on stderr. */
export const printLogTail = async (
  docker: Pick<Docker, 'logs'>,
  id: string,
  { err, lines, render }: { err: Screen; lines: number; render: (text: string) => string },
): Promise<void> => {
  const chunks = docker.logs(id, { tail: lines, timestamps: true })
  for await (const { text } of logLines(chunks)) err.line(`  ${render(text)}`)
}
