// Applies `planAlerts` to each receiver, and records what was sent. A receiver has one request in
// flight at most, and nothing waits for it.
import type { Table } from '../../cluster/store/table.ts'
import { quorumMargin } from '../../scheduler/liveness.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { type AlertReceiver, hearsOf, listReceivers } from '../../spec/service/alert-receivers.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'
import { rankActingHosts } from '../rank-acting-hosts.ts'
import {
  type AlertRecord,
  readAlertRecords,
  recordReceiverError,
  recordSent,
} from './alert-records.ts'
import { readAlertSettings } from './alert-settings.ts'
import { type AlertMemory, planAlerts, recordFailure } from './plan-alerts.ts'
import { isPlanned, listReboots } from './planned-problems.ts'

/** A request to make. A heartbeat has no message. */
export type AlertDelivery = {
  receiver: AlertReceiver
  message?: AlertRecord
  /** Must be called once, with the reason if it has failed. */
  finish(error: string | undefined, now: number): void
}

type ReceiverState = {
  memory: AlertMemory
  isBusy: boolean
  lastBeatAt?: number
  /** As of the last pass, with what this host has sent since. */
  records?: Map<string, AlertRecord>
  peerSentAt?: number
}

/** Returns the function to call after each change, and at `wakeAt`. Times are of a monotonic clock. */
export const createAlerter = (table: Table) => {
  let states = new Map<string, ReceiverState>()

  return (view: ClusterView, diagnose: () => readonly ClusterProblem[], now: number) => {
    const receivers = listReceivers(readAlertSettings(table, view.state))
    const problems = receivers.some(({ format }) => format !== 'heartbeat') ? diagnose() : []
    const rank = rankActingHosts(view).indexOf(view.self)
    const deliveries: AlertDelivery[] = []

    const deliver = (state: ReceiverState, { finish, ...delivery }: AlertDelivery): void => {
      if (state.isBusy) return
      state.isBusy = true
      deliveries.push({
        ...delivery,
        finish: (error, at) => {
          state.isBusy = false
          recordReceiverError(
            table,
            delivery.receiver.id,
            error && `from ${hostName(view.state, view.self)}: ${error}`,
          )
          finish(error, at)
        },
      })
    }

    const advanceHeartbeat = (receiver: AlertReceiver, state: ReceiverState): number => {
      if (rank !== 0) return Number.POSITIVE_INFINITY
      if (state.lastBeatAt === undefined || now >= state.lastBeatAt + receiver.periodMs) {
        state.lastBeatAt = now
        deliver(state, { receiver, finish: () => {} })
      }
      return state.lastBeatAt + receiver.periodMs
    }

    const advanceAlerts = (receiver: AlertReceiver, state: ReceiverState): number => {
      const records = readAlertRecords(table, receiver.id)
      if ([...records].some(([id, { sentAt }]) => state.records?.get(id)?.sentAt !== sentAt))
        state.peerSentAt = now
      state.records = records
      const { memory, message, wakeAt } = planAlerts(state.memory, {
        problems: problems.filter((problem) => hearsOf(receiver, problem)),
        records,
        canSee: (problem) => canSee(problem, view),
        isPlanned: (problem) => isPlanned(problem, view, table.now()),
        rank,
        peerSentAt: state.peerSentAt,
        resolveAfterMs: receiver.periodMs,
        now,
        clock: table.now(),
      })
      state.memory = memory
      if (!message) return wakeAt
      const { id } = message.problem
      const finish: AlertDelivery['finish'] = (error, at) => {
        if (error === undefined) {
          recordSent(table, receiver.id, message)
          state.records?.set(id, message)
        } else state.memory = recordFailure(state.memory, id, records.get(id), at)
      }
      deliver(state, { receiver, message, finish })
      return wakeAt
    }

    const previous = states
    states = new Map()
    const wakeTimes = (rank < 0 ? [] : receivers).map((receiver) => {
      const state = previous.get(receiver.id) ?? { memory: new Map(), isBusy: false }
      states.set(receiver.id, state)
      return (receiver.format === 'heartbeat' ? advanceHeartbeat : advanceAlerts)(receiver, state)
    })
    const rebootEnds = listReboots(view, table.now()).map(({ remainingMs }) => now + remainingMs)
    return { deliveries, wakeAt: Math.min(...wakeTimes, ...rebootEnds) }
  }
}

/** No all-clear comes from a minority, or for the disk, links or proxy of a host that is away. */
const canSee = ({ kind, host = '' }: ClusterProblem, { liveness }: ClusterView): boolean => {
  const isAway = !['up', 'left', undefined].includes(liveness.get(host))
  return (
    quorumMargin(liveness) >= 0 &&
    !(isAway && ['disk-low', 'partition', 'proxy-failed'].includes(kind))
  )
}
