// What the steps of a reboot share: the actions, their waits, and the time without alerts.
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { pause } from '../../../lib/time.ts'
import { REBOOT_LABELS } from '../../../spec/settings/reboot-labels.ts'
import type { DiagnosedPlacement } from '../../../views/diagnosis/problem.ts'
import type { StreamingContext } from '../../context.ts'
import { findHostView } from '../../volumes/host-access.ts'
import type { RebootActions } from './reboot-actions.ts'

export type RebootSettings = { command: string; timeout: number; allowOutage?: boolean }

export type RebootSession = ReturnType<typeof createRebootSession>

/** Says what is still awaited. Undefined when nothing is. */
type Check = (placement: DiagnosedPlacement) => string | undefined | Promise<string | undefined>

/** While the command works, it keeps extending the time without alerts by this much. */
const QUIET_MS = 180_000

export const createRebootSession = (
  settings: RebootSettings,
  context: StreamingContext,
  actions: RebootActions,
) => {
  const label = (hostId: string, labels: Record<string, string>): Promise<void> =>
    actions.updateHost(hostId, { labels })

  const holdAlerts = (hostId: string, ms = QUIET_MS): Promise<void> =>
    label(hostId, { [REBOOT_LABELS.until]: new Date(Date.now() + ms).toISOString() })

  return {
    ...settings,
    context,
    actions,
    label,
    holdAlerts,
    readHost: async (hostId: string) => findHostView(await actions.readView(), hostId),

    /** Holds back the host's alerts for as long as `work` takes, and a little longer. */
    withoutAlerts: async (hostId: string, work: () => Promise<void>): Promise<void> => {
      const ended = new AbortController()
      const extend = async (): Promise<void> => {
        for (await pause(QUIET_MS / 3, ended.signal); !ended.signal.aborted; ) {
          await holdAlerts(hostId).catch(() => {
            // The next attempt comes in time, and `work` reports a lost connection.
          })
          await pause(QUIET_MS / 3, ended.signal)
        }
      }
      await holdAlerts(hostId)
      const extending = extend()
      try {
        await work()
      } finally {
        ended.abort()
        await extending
      }
    },

    /** Waits for at most `timeoutMs`, and then throws `failure` with what `check` said last. */
    waitFor: async (failure: string, check: Check, timeoutMs = settings.timeout): Promise<void> => {
      const progress = createProgress(context.err)
      let awaited: string | undefined
      const isOver = async (): Promise<boolean> => {
        try {
          awaited = await check(await actions.readView())
          if (awaited) progress.update(`waiting: ${awaited}`)
        } catch (error) {
          awaited = describeError(error)
        }
        return awaited === undefined
      }
      if (await actions.poll(isOver, timeoutMs).finally(progress.done)) return
      context.signal.throwIfAborted()
      throw new CommandError('failed', `${failure}: ${awaited}`)
    },
  }
}
