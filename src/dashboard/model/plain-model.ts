import { withHostState } from '../../views/diagnosis/problem-title.ts'
import { describeUnsentAlert } from '../../views/text/unsent-alert.ts'
import { shortenIds, toPlainText } from '../plain-text.ts'
import type { DashboardAlerts, DashboardItem, DashboardProblem } from '../protocol.ts'

export const withPlainReason = <Subject extends { reason?: string | undefined }>(
  subject: Subject,
): Subject => (subject.reason ? { ...subject, reason: toPlainText(subject.reason) } : subject)

/** Logs stay as they are, and so do the ids by which items refer to each other. */
export const toPlainItem = (item: DashboardItem): DashboardItem => {
  const { state, facts, releases, job } = item
  return {
    ...withPlainReason(item),
    state: toPlainText(state),
    ...(facts && { facts: facts.map(([label, text]) => [label, toPlainText(text)] as const) }),
    ...(job && { job: { ...job, runs: job.runs.map(withPlainReason) } }),
    ...(releases && {
      releases: releases.map((release) => ({
        ...withPlainReason(release),
        image: { name: shortenIds(release.image.name) },
      })),
    }),
  }
}

export const toPlainProblem = (problem: DashboardProblem): DashboardProblem => ({
  ...withPlainReason(problem),
  title: toPlainText(withHostState(problem.title)),
})

export const toPlainAlerts = ({ alerts, receivers }: DashboardAlerts): DashboardAlerts => ({
  alerts: alerts.map((alert) => ({
    ...alert,
    summary: withHostState(alert.summary),
    ...(!alert.sent && alert.state === 'open' && { unsent: describeUnsentAlert(alert, receivers) }),
  })),
  receivers: receivers.map((each) =>
    each.error ? { ...each, error: toPlainText(each.error) } : each,
  ),
})
