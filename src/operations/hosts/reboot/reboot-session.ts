// The command's link to the cluster, which outlasts the reboot of the host that it goes through.
import { createHostClient, type HostClient } from '../../../connect/api/host-client.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { deadlineSignal, pause, pollUntil } from '../../../lib/time.ts'
import { REBOOT_LABELS } from '../../../spec/settings/reboot-labels.ts'
import type { DiagnosedPlacement } from '../../../views/diagnosis/problem.ts'
import type { StreamingContext } from '../../context.ts'
import { findHostView } from '../../volumes/host-access.ts'
import { hostPath } from '../follow-moves.ts'

export type RebootSettings = { command: string; timeout: number; allowOutage?: boolean }

export type RebootSession = Awaited<ReturnType<typeof openRebootSession>>

/** Says what is still awaited. Undefined when nothing is. */
type Check = (
  placement: DiagnosedPlacement,
  gateway: HostClient,
) => string | undefined | Promise<string | undefined>

const POLL_MS = 1_000
/** A connection through a host that was switched off may hang without an error. */
const CHECK_TIMEOUT_MS = 45_000
/** While the command works, it keeps extending the time without alerts by this much. */
const QUIET_MS = 180_000

export const openRebootSession = async (settings: RebootSettings, context: StreamingContext) => {
  const { signal } = context
  let gateway = await requireHost(context)

  const readView = async (): Promise<DiagnosedPlacement> => {
    const read = () =>
      createHostClient(gateway.docker, gateway.id, signal, CHECK_TIMEOUT_MS).hosts()
    return read().catch(async () => {
      await context.engine.cluster?.reconnect()
      gateway = await requireHost(context)
      return read()
    })
  }

  /** An empty value removes the label. */
  const label = async (hostId: string, labels: Record<string, string>): Promise<void> => {
    await gateway.post(hostPath(hostId), { labels })
  }

  const holdAlerts = (hostId: string, ms = QUIET_MS): Promise<void> =>
    label(hostId, { [REBOOT_LABELS.until]: new Date(Date.now() + ms).toISOString() })

  return {
    ...settings,
    context,
    label,
    holdAlerts,
    readView,
    gateway: (): HostClient => gateway,
    readHost: async (hostId: string) => findHostView(await readView(), hostId),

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

    /** Waits for at most `timeout`, and then throws `failure` with what `check` said last. */
    waitFor: async (failure: string, check: Check): Promise<void> => {
      const progress = createProgress(context.err)
      let awaited: string | undefined
      const isOver = async (): Promise<boolean> => {
        try {
          const placement = await readView()
          const limit = deadlineSignal(CHECK_TIMEOUT_MS, signal)
          awaited = await check(placement, createHostClient(gateway.docker, gateway.id, limit))
          if (awaited) progress.update(printable(`waiting: ${awaited}`))
        } catch (error) {
          awaited = describeError(error)
        }
        return awaited === undefined
      }
      const timing = { timeoutMs: settings.timeout, intervalMs: POLL_MS, signal }
      if (await pollUntil(isOver, timing).finally(progress.done)) return
      signal.throwIfAborted()
      throw new CommandError('failed', `${failure}: ${awaited}`)
    },
  }
}
