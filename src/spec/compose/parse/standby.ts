// `x-serfnode` in a top-level volume.
import { text } from '../../keys/value-parsers.ts'
import { CONSISTENCY_METHODS } from '../../service/standby.ts'
import { transform } from '../../yaml/combinators.ts'
import { boolean, oneOf } from '../../yaml/scalars.ts'
import { shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { report } from '../../yaml/yaml-value.ts'
import type { ComposeStandby, VolumeExtension } from '../policy-model.ts'
import { toMilliseconds } from '../units.ts'
import { command } from './command.ts'
import { durationBetween } from './policies.ts'
import { struct } from './values.ts'

const period = durationBetween('5s', '744h')

const fields = struct<ComposeStandby>(
  {
    every: period,
    host: text,
    max_age: period,
    consistency: oneOf(CONSISTENCY_METHODS),
    max_pause: durationBetween('1s', '10m'),
    hook: struct<Required<ComposeStandby>['hook']>(
      { service: text, before: command, after: command },
      { required: ['service', 'before'] },
    ),
    // With less, the kill deadline of a host in a minority would leave no time for a clean stop.
    failover: struct<Required<ComposeStandby>['failover']>(
      { max_loss: period, after: durationBetween('30s', '744h') },
      { required: ['max_loss'] },
    ),
  },
  { required: ['every'] },
)

const findContradiction = ({
  every,
  max_age,
  consistency,
  hook,
  failover,
}: ComposeStandby): string | undefined => {
  if (consistency === 'hook' && !hook) return 'consistency: hook needs a hook'
  if (hook && (consistency ?? 'hook') !== 'hook')
    return `has a hook and consistency: ${consistency}; keep one`
  const [short] =
    Object.entries({ max_age, max_loss: failover?.max_loss }).find(
      ([, limit]) => limit && every && toMilliseconds(limit) <= toMilliseconds(every),
    ) ?? []
  return short && `${short} must be longer than every, because a copy gets that old`
}

export const volumeExtension: ValueParser<VolumeExtension> = struct<VolumeExtension>({
  replicated: boolean,
  standby: shortOrLong<ComposeStandby>(
    transform(period, (every) => ({ every })),
    transform(fields, (standby, at) => {
      const contradiction = findContradiction(standby)
      return contradiction ? report(at, contradiction) : standby
    }),
  ),
})
