import { describeError } from '../../lib/errors.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { advanceSchedules, requestRun } from '../../policies/schedules/advance-schedules.ts'
import {
  listRunEndings,
  type RunEnding,
  recordRunEnding,
} from '../../policies/schedules/run-endings.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { PolicyContext } from './policy-context.ts'

/** Every host keeps the output of each job's last runs in memory. */
const OUTPUT_LINES = 20
const MAX_LINE_LENGTH = 300
const READ_TIMEOUT_MS = 5_000

export const createHostSchedules = ({ table, readLogLines, state, signal }: PolicyContext) => {
  const ending = new Set<string>()

  const readOutput = async (containerId: string): Promise<string[]> => {
    const options = {
      tail: OUTPUT_LINES,
      timestamps: true,
      signal: deadlineSignal(READ_TIMEOUT_MS, signal),
    }
    const lines: string[] = []
    try {
      for await (const { text } of readLogLines(containerId, options))
        lines.push(text.slice(0, MAX_LINE_LENGTH))
    } catch (error) {
      lines.push(`(the output cannot be read: ${describeError(error)})`)
    }
    return lines.slice(-OUTPUT_LINES)
  }

  const end = async (run: RunEnding, self: string): Promise<void> => {
    ending.add(run.id)
    const found = state.observed?.replicas.get(run.replicaKey)?.container
    const container = found?.Config.Labels[LABEL.spec] === run.id ? found : undefined
    const output = container ? await readOutput(container.Id) : []
    const finishedAt = Date.parse(container?.State.FinishedAt ?? '')
    recordRunEnding(table, self, run, { output, endedAt: finishedAt > 0 ? finishedAt : undefined })
    ending.delete(run.id)
  }

  return {
    requestRun,
    update: (view: ClusterView): number => {
      const clock = table.now()
      const wakeTimes = [advanceSchedules(table, view)]
      for (const run of listRunEndings(table, view)) {
        if (run.at > clock) wakeTimes.push(run.at)
        else if (!ending.has(run.id)) void end(run, view.self)
      }
      return Math.min(...wakeTimes) - clock
    },
  }
}
