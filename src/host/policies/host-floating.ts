// Talks to the script that holds the floating address: tells it how this host stands, and shares what
// it sees. Each exec waits for news, and is also the sign that the node lives.
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import {
  FLOATING_SCRIPT,
  findFloatingClaim,
  judgeStanding,
} from '../../scheduler/ingress/floating-address.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { floatingReportCodec } from '../../scheduler/records/kinds.ts'
import { isSyncing } from '../../scheduler/view.ts'
import type { HostPolicy, PolicyContext } from './policy-context.ts'

const EXEC_TIMEOUT_MS = 30_000
const RETRY_MS = 2_000

export const createHostFloating = (context: PolicyContext): HostPolicy => {
  const { self, table, engine, log } = context
  let current: { key: string; stop: AbortController } | undefined

  /** Anything but a status, such as `starting`, removes the record. */
  const share = (status: string): void => {
    const [address, state, mac, other] = status.split(' ')
    const report = floatingReportCodec.decode({ address, state, mac, other })
    updateRecord(table, floatingReportCodec, self, report)
  }

  const follow = async (container: string, standing: string, signal: AbortSignal) => {
    for (let status = ''; !signal.aborted; ) {
      const cmd = [FLOATING_SCRIPT, 'tell', standing, status]
      const result = await engine.docker
        .exec(container, { cmd, timeoutMs: EXEC_TIMEOUT_MS, signal })
        .catch((error: unknown) => {
          log.debug({ error: describeError(error) }, 'could not ask for the floating address')
          return undefined
        })
      if (signal.aborted) return
      status = result?.exitCode === 0 ? result.stdout.trim() : ''
      // The last report stays, since its MAC address tells the others that this host is no stranger.
      if (status === '') await pause(RETRY_MS, signal)
      else share(status)
    }
  }

  return {
    update: (view) => {
      if (isSyncing(view)) return Infinity
      for (const id of view.state.hostSpecs.keys())
        if (!view.state.hosts.has(id))
          updateRecord(table, floatingReportCodec, id, undefined, 'amend')
      const status = findFloatingClaim(view.state, self)?.report?.status
      const container = status?.state === 'running' ? status.container : undefined
      const standing = judgeStanding(view)
      const key = `${container} ${standing}`
      if (key === current?.key) return Infinity
      current?.stop.abort()
      current = { key, stop: new AbortController() }
      const signal = AbortSignal.any([context.signal, current.stop.signal])
      if (container) void follow(container, standing, signal)
      else share('')
      return Infinity
    },
  }
}
