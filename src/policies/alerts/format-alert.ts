// The request that each kind of receiver takes. Anything in a problem may come from a log or a label.

import { stripVTControlCharacters } from 'node:util'
import { listStepLines } from '../../lib/steps.ts'
import type { AlertReceiver } from '../../spec/service/alert-receivers.ts'
import type { AlertFormat } from '../../spec/service/policies.ts'
import type { ClusterProblem, Fault } from '../../views/diagnosis/problem.ts'
import { formatTakeover } from '../../views/diagnosis/takeover-faults.ts'
import type { AlertRecord } from './alert-records.ts'

export type AlertRequest = { headers: Readonly<Record<string, string>>; body: string }

export type AlertOrigin = { cluster: string; sender: string }

/** An alert or a test, in the form that a webhook gets. */
type AlertPayload = AlertOrigin &
  Partial<Omit<Fault, 'kind'>> & {
    status: AlertRecord['status'] | 'test'
    kind: string
    title: string
    takeovers?: ClusterProblem['takeovers']
    symptoms: readonly Fault[]
    opened: string
    time: string
  }

/** ntfy turns a body of more than 4,096 bytes into an attachment. */
const MAX_LINE_LENGTH = 240
const MAX_DETAIL_LINES = 2
const MAX_TAKEOVER_LINES = 3
const MAX_STEP_LINES = 4

export const toAlertPayload = (
  { status, problem, openedAt, sentAt }: AlertRecord,
  origin: AlertOrigin,
): AlertPayload => ({
  status,
  ...problem,
  ...origin,
  opened: new Date(openedAt).toISOString(),
  time: new Date(sentAt).toISOString(),
})

export const toTestPayload = (origin: AlertOrigin, clock: number): AlertPayload => {
  const [title, time] = ['alerts from Serfnode arrive here', new Date(clock).toISOString()]
  return {
    status: 'test',
    id: 'test',
    kind: 'test',
    severity: 'warning',
    summary: title,
    title,
    symptoms: [],
    ...origin,
    opened: time,
    time,
  }
}

const FORMATTERS: Record<AlertFormat, (payload: AlertPayload) => AlertRequest> = {
  webhook: (payload) => toJsonRequest(payload),
  ntfy: (payload) => toNtfy(payload),
  slack: (payload) => toJsonRequest({ text: toSlackText(payload) }),
}

export const formatAlert = (format: AlertReceiver['format'], payload: AlertPayload): AlertRequest =>
  FORMATTERS[format === 'heartbeat' ? 'webhook' : format](payload)

const toJsonRequest = (body: object): AlertRequest => ({
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(body),
})

const toLabel = ({ status, severity }: AlertPayload) =>
  status === 'firing' ? (severity === 'critical' ? 'critical' : 'warning') : status

const toPlainLine = (text: string): string =>
  [...stripVTControlCharacters(text).replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ')]
    .slice(0, MAX_LINE_LENGTH)
    .join('')

const toDetailLines = (payload: AlertPayload): string[] => {
  const { status, detail, takeovers = [], symptoms, cluster, sender, time } = payload
  // Those that need a person are never the ones left out.
  const forecasts = takeovers
    .toSorted((a, b) => Number(Boolean(a.at)) - Number(Boolean(b.at)))
    .slice(0, MAX_TAKEOVER_LINES)
    .map((each) => formatTakeover(each, Date.parse(time)))
  const details = [
    detail,
    ...symptoms.map((each) => each.service && each.detail && `${each.summary}: ${each.detail}`),
  ]
  // The last step for a lost host covers all its services, so it is never the one left out.
  const steps = listStepLines(payload).filter(
    (_, index, { length }) => index < MAX_STEP_LINES - 1 || index === length - 1,
  )
  const lines =
    status === 'firing'
      ? [...forecasts, ...details.filter(Boolean).slice(0, MAX_DETAIL_LINES), ...steps]
      : []
  return [...lines, `cluster ${cluster}, sent by ${sender}`].flatMap((line) =>
    line ? toPlainLine(line) : [],
  )
}

const NTFY_STYLES = {
  critical: { priority: 'high', tags: 'rotating_light' },
  warning: { priority: 'default', tags: 'warning' },
  resolved: { priority: 'default', tags: 'white_check_mark' },
  test: { priority: 'default', tags: 'bell' },
}

/** The headers have only fixed words. */
const toNtfy = (payload: AlertPayload): AlertRequest => ({
  headers: {
    'content-type': 'text/plain; charset=utf-8',
    title: `Serfnode: ${toLabel(payload)}`,
    ...NTFY_STYLES[toLabel(payload)],
  },
  body: [toPlainLine(payload.title), ...toDetailLines(payload)].join('\n'),
})

/** A code block turns off formatting and links. */
const toSlackText = (payload: AlertPayload): string => {
  const title = escapeSlack(toPlainLine(payload.title)).replaceAll('](', '] (')
  return [
    `[${toLabel(payload)}] ${title}`,
    '```',
    ...toDetailLines(payload).map(escapeSlack),
    '```',
  ].join('\n')
}

/** Mattermost and Discord take a plain `@channel` or `@everyone` for a mention. */
const escapeSlack = (text: string): string =>
  text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('`', "'")
    .replaceAll('@', '@\u200b')
