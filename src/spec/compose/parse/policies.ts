// `schedule`, `autoscale` and `alerts` in `x-serfnode`.
import { isMap, isSeq } from 'yaml'
import { isTimeZone, parseCron } from '../../../lib/cron.ts'
import { describeError } from '../../../lib/errors.ts'
import {
  ALERT_FORMATS,
  type AlertFormat,
  isHttpUrl,
  MAX_ALERT_URLS,
} from '../../service/policies.ts'
import { MAX_REPLICAS } from '../../service/service-spec.ts'
import { integer, transform } from '../../yaml/combinators.ts'
import type { ConfigProblem } from '../../yaml/config-error.ts'
import { Hint, listOf, scalar, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { report, scalarText, type YamlValue } from '../../yaml/yaml-value.ts'
import type { ComposeAlerts, ComposeAutoscale, ComposeSchedule } from '../policy-model.ts'
import { toMilliseconds } from '../units.ts'
import { duration, struct, unlessBlank } from './values.ts'

export const durationBetween = (min: string, max: string): ValueParser<string> => ({
  ...transform(duration, (value, at) =>
    toMilliseconds(value) < toMilliseconds(min) || toMilliseconds(value) > toMilliseconds(max)
      ? report(at, `found ${value}, expected a duration from ${min} to ${max}`)
      : value,
  ),
  // JSON Schema cannot compare durations, so the range is only stated.
  schema: { ...duration.schema, $comment: `duration, \`${min}\` to \`${max}\`` },
})

export const cron = scalar({
  expected: 'a cron expression such as "30 2 * * *"',
  parse: (text) => {
    const fields = text.trim().split(/\s+/)
    if (!fields[0]?.startsWith('@') && fields.length !== 5 && fields.length !== 6)
      return new Hint('give minute, hour, day, month and weekday, with seconds first if needed')
    const expression = fields.join(' ')
    try {
      const next = parseCron(expression).after(0)
      return next === undefined ? new Hint('no date matches it') : expression
    } catch (error) {
      return new Hint(describeError(error).replace(/^\w+: /, ''))
    }
  },
})

export const timezone = scalar({
  expected: 'a time zone such as Europe/Berlin',
  parse: (name) => (isTimeZone(name) ? name : undefined),
})

export const schedule: ValueParser<ComposeSchedule> = shortOrLong<ComposeSchedule>(
  transform(cron, (expression) => ({ cron: expression })),
  struct<ComposeSchedule>(
    {
      cron,
      timezone: unlessBlank(timezone),
      deadline: durationBetween('10s', '744h'),
      timeout: durationBetween('1s', '744h'),
    },
    { required: ['cron'] },
  ),
)

const PERCENT = /^[1-9]\d{0,4} ?%?$/

const percent = scalar({
  expected: 'a percentage of one core, such as 60%',
  schema: { type: ['string', 'integer'], pattern: PERCENT.source, minimum: 1, maximum: 99_999 },
  parse: (text) => (PERCENT.test(text) ? Number.parseInt(text, 10) : undefined),
})

export const autoscale: ValueParser<ComposeAutoscale> = transform(
  struct<ComposeAutoscale>(
    {
      min: integer(1, MAX_REPLICAS),
      max: integer(1, MAX_REPLICAS),
      cpu: percent,
      connections: integer(1),
      scale_down_after: durationBetween('15s', '24h'),
    },
    { required: ['min', 'max'] },
  ),
  (settings, at) => {
    const { node } = at
    if (settings.min > settings.max) return report(at, 'min is more than max')
    const isGiven = (key: string): boolean => isMap(node) && node.get(key) != null
    return isGiven('cpu') === isGiven('connections')
      ? report(at, 'expected one of cpu and connections')
      : settings
  },
)

const URL_EXPECTED = 'a URL that begins with https:// or http://'

/** Its messages quote nothing, because a URL is a secret. */
const url: ValueParser<string> = {
  expected: URL_EXPECTED,
  schema: { type: 'string' },
  read: (value) => {
    const text = scalarText(value)?.trim()
    const isValid = text !== undefined && (text === '' || isHttpUrl(text))
    return isValid ? text : report(value, `expected ${URL_EXPECTED}`)
  },
}

const urls = transform(listOf(url, { allowSingle: true }), (list, at) =>
  list.length > MAX_ALERT_URLS ? report(at, `expected ${MAX_ALERT_URLS} URLs at most`) : list,
)

const receivers = Object.fromEntries(ALERT_FORMATS.map((format) => [format, urls]))

const alertFields = struct<ComposeAlerts>({
  ...(receivers as Record<AlertFormat, typeof urls>),
  heartbeat: urls,
  heartbeat_interval: durationBetween('1s', '24h'),
  resolve_after: durationBetween('1s', '1h'),
})

/** A URL in the wrong place would be quoted, as the second in `{ ntfy: URL, URL }` is a key. */
const withUrlsHidden = ({ source, ...value }: YamlValue): YamlValue => {
  const reportHidden = (problem: ConfigProblem): void =>
    source.report({ ...problem, message: problem.message.replace(/:\/\/[^\s"]+/g, '://...') })
  return { ...value, source: { ...source, report: reportHidden } }
}

export const alerts: ValueParser<ComposeAlerts> = {
  ...alertFields,
  read: (value) =>
    isSeq(value.node) || scalarText(value) !== undefined
      ? report(value, 'expected a map, such as { webhook: URL }')
      : alertFields.read(withUrlsHidden(value)),
}
