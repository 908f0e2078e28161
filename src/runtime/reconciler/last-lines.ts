import { logLines } from '../../drivers/docker/log-lines.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { primaryContainer, type TrackedTask } from './task.ts'

const LINES = 5
/** What many programs write around the reason: where in the program it was, and who ran it. */
const NO_REASON = /^\s*(?:at \S.*|\^+|\.\.\. \d+ more|Node\.js v\S+)?\s*$/
/** Of which the reason may be the first. */
const READ = 40
const LONGEST = 300
/** Whatever waits for them must go on. */
const MOST_MS = 1_000

/** By child: the end, and what was written last before it. */
export type LastLines = Map<string, { end: string; lines: readonly string[] }>

/** Reads them once for each failure, before the child is started again. */
export const readLastLines = async (
  docker: Pick<RuntimeDocker, 'logs'>,
  children: readonly TrackedTask[],
  known: LastLines,
): Promise<void> => {
  await Promise.all(
    children.map(async (child) => {
      const { name } = child.settings
      const { counted: end, failures } = child.history
      const container = primaryContainer(child)
      if (end === undefined || end === known.get(name)?.end || !container) return
      known.set(name, { end, lines: failures > 0 ? await lastLines(docker, container) : [] })
    }),
  )
}

/** None when they cannot be read now. */
const lastLines = async (
  docker: Pick<RuntimeDocker, 'logs'>,
  { id, startedAt }: Pick<ObservedContainer, 'id' | 'startedAt'>,
): Promise<string[]> => {
  const lines: string[] = []
  const options = {
    tail: READ,
    // The first lines may be older than what the engine takes for the start.
    since: startedAt / 1000 - 0.1,
    timestamps: true,
    signal: AbortSignal.timeout(MOST_MS),
  }
  try {
    for await (const { text } of logLines(docker.logs(id, options))) {
      if (!NO_REASON.test(text)) lines.push(text.slice(0, LONGEST))
    }
  } catch {
    // Some log drivers cannot be read.
  }
  return lines.slice(-LINES)
}
