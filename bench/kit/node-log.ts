import { readLog } from '../../test/support/node.ts'

type AgentLogLine = { at: number; msg: string; [fact: string]: unknown }

/** Reads the agent's log lines with their timestamps, skipping Serf's own output. */
export const readNodeLog = async (node: string): Promise<AgentLogLine[]> =>
  (await readLog(node)).split('\n').flatMap((line): AgentLogLine[] => {
    if (!line.startsWith('{')) return []
    const { time, ...fields } = JSON.parse(line)
    return [{ at: Date.parse(time), ...fields }]
  })

/** The time of the first matching line at or after `since`. */
export const whenLogged = (
  lines: readonly AgentLogLine[],
  pattern: RegExp,
  since = 0,
): number | undefined => lines.find(({ at, msg }) => at >= since && pattern.test(msg))?.at
