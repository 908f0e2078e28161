import { type ContainerLogLine, logLines } from '../../drivers/docker/log-lines.ts'
import { deadlineSignal } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { primaryContainer, type TrackedTask } from './tracked-task.ts'

const MAX_LINES = 5
const MAX_LINE_LENGTH = 300
/** Blank lines, stack frames and runtime banners, which surround the actual error. */
const NOISE = /^\s*(?:at \S.*|\^+|\.\.\. \d+ more|Node\.js v\S+)?\s*$/
const ERROR = /error|exception|fatal|panic|fail/i
/** The error may come this many lines before the end. */
const TAIL_LINES = 300
/** Within this time, the order of two lines on different streams means nothing. */
const UNORDERED_MS = 100
/** A program may go on printing this long after the error that ends it. */
const EXIT_MS = 1_000
/** The reconciler waits for the read, so it must be short. */
const READ_TIMEOUT_MS = 1_000

/** By task id: the last exit, and the lines logged before it. */
export type LastLines = Map<string, { exit: string; lines: readonly string[] }>

/** Reads the last log lines once per failure. Call it before the container is restarted. */
export const readLastLines = async (
  docker: Pick<RuntimeDocker, 'logs'>,
  tasks: readonly TrackedTask[],
  lastLines: LastLines,
): Promise<void> => {
  await Promise.all(
    tasks.map(async (tracked) => {
      const { id } = tracked.task
      const { lastExit: exit, failures } = tracked.history
      const container = primaryContainer(tracked)
      if (exit === undefined || exit === lastLines.get(id)?.exit || !container) return
      lastLines.set(id, { exit, lines: failures > 0 ? await readTail(docker, container) : [] })
    }),
  )
}

const readTail = async (
  docker: Pick<RuntimeDocker, 'logs'>,
  { id, startedAt }: ObservedContainer,
): Promise<string[]> => {
  const lines: ContainerLogLine[] = []
  const options = {
    tail: TAIL_LINES,
    // The first lines can be slightly older than the start time that the engine reports.
    since: startedAt / 1000 - 0.1,
    timestamps: true,
    signal: deadlineSignal(READ_TIMEOUT_MS),
  }
  try {
    for await (const line of logLines(docker.logs(id, options))) lines.push(line)
  } catch {
    // Some log drivers cannot be read. The status then has no lines.
  }
  return chooseLastLines(lines)
}

/**
 * The last of them is quoted as the cause. The engine reads stdout and stderr apart, and a program may
 * hold back stdout until it exits. So what stderr has said at the very end comes last, unless only
 * stdout ends with an error.
 */
export const chooseLastLines = (log: readonly ContainerLogLine[]): string[] => {
  const lines = log.filter(({ text }) => !NOISE.test(text))
  const endsWithError = (stream: string): boolean =>
    ERROR.test(lines.findLast((line) => line.stream === stream)?.text ?? '')
  const windowMs = endsWithError('stderr') ? EXIT_MS : UNORDERED_MS
  const cause = endsWithError('stdout') && !endsWithError('stderr') ? 'stdout' : 'stderr'
  const endMs = Date.parse(lines.at(-1)?.time ?? '')
  const isFinal = ({ stream, time }: ContainerLogLine): boolean =>
    stream === cause && endMs - Date.parse(time) <= windowMs
  return lines
    .sort((a, b) => Number(isFinal(a)) - Number(isFinal(b)))
    .slice(-MAX_LINES)
    .map(({ text }) => text.slice(0, MAX_LINE_LENGTH))
}
