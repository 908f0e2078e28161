import { recordReceiverError } from '../../policies/alerts/alert-records.ts'
import { listSkippedReceivers, readAlertSettings } from '../../policies/alerts/alert-settings.ts'
import { toAlertsView } from '../../policies/alerts/alert-view.ts'
import { type AlertDelivery, createAlerter } from '../../policies/alerts/alerter.ts'
import {
  type AlertOrigin,
  formatAlert,
  toAlertPayload,
  toTestPayload,
} from '../../policies/alerts/format-alert.ts'
import { SEND_TIMEOUT_MS } from '../../policies/alerts/plan-alerts.ts'
import { hostName } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { findClusterIdentity } from '../../spec/compose/cluster-name.ts'
import { listReceivers } from '../../spec/service/alert-receivers.ts'
import type { PolicyContext } from './policy-context.ts'

export const createHostAlerts = (context: PolicyContext) => {
  const { table, cluster, sendAlert, problems, wake, log, signal } = context
  const advance = createAlerter(table)
  const limits = { timeoutMs: SEND_TIMEOUT_MS, signal }
  const receivers = ({ state }: ClusterView) => listReceivers(readAlertSettings(table, state))
  const toOrigin = ({ state, self }: ClusterView): AlertOrigin => ({
    cluster: findClusterIdentity([...state.hostSpecs.values()])?.name ?? cluster,
    sender: hostName(state, self),
  })

  const deliver = async ({ receiver, message, finish }: AlertDelivery, view: ClusterView) => {
    const request = message && formatAlert(receiver.format, toAlertPayload(message, toOrigin(view)))
    const error = await sendAlert(receiver.url, request, limits)
    if (signal.aborted) return
    const facts = {
      receiver: receiver.name,
      status: message?.status,
      title: message?.problem.title,
    }
    if (error)
      log.warn({ ...facts, error }, `could not send ${message ? 'an alert' : 'a heartbeat'}`)
    else if (message) log.info(facts, 'sent an alert')
    finish(error, context.now())
    if (message) wake()
  }

  return {
    update: (view: ClusterView): number => {
      const now = context.now()
      const { deliveries, wakeAt } = advance(view, problems, now)
      for (const delivery of deliveries) void deliver(delivery, view)
      return wakeAt - now
    },
    list: (view: ClusterView) => toAlertsView(table, receivers(view), problems()),
    test: (view: ClusterView) =>
      Promise.all([
        ...receivers(view).map(async ({ id, url, format, name, projects }) => {
          const payload = toTestPayload(toOrigin(view), table.now())
          const request = format === 'heartbeat' ? undefined : formatAlert(format, payload)
          const error = await sendAlert(url, request, limits)
          recordReceiverError(table, id, error && `from ${payload.sender}: ${error}`)
          return { name, projects, error }
        }),
        ...listSkippedReceivers(table),
      ]),
  }
}
