import { bytes, deviceRequestFields, deviceRequests, text } from '../../keys/value-parsers.ts'
import { integer, transform } from '../../yaml/combinators.ts'
import { oneOf } from '../../yaml/scalars.ts'
import { listOf, type ValueParser } from '../../yaml/value-parser.ts'
import type { ComposeDeploy, ComposeUpdateConfig } from '../model.ts'
import { duration, labels, number, strings, struct, unlessBlank } from './values.ts'

type Part<T, K extends keyof T> = NonNullable<T[K]>
type Resources = Part<ComposeDeploy, 'resources'>

const updateConfig = struct<ComposeUpdateConfig>({
  parallelism: integer(0),
  delay: duration,
  failure_action: text,
  monitor: duration,
  max_failure_ratio: number,
  order: oneOf(['start-first', 'stop-first']),
})

const genericResource = struct<{ discrete_resource_spec?: { kind?: string; value?: number } }>({
  discrete_resource_spec: struct<{ kind?: string; value?: number }>({
    kind: text,
    value: integer(0),
  }),
})

const resources = struct<Resources>({
  limits: struct<Part<Resources, 'limits'>>({ cpus: number, memory: bytes, pids: integer(-1) }),
  reservations: struct<Part<Resources, 'reservations'>>({
    cpus: number,
    memory: bytes,
    devices: deviceRequests({
      ...deviceRequestFields,
      capabilities: { ...deviceRequestFields.capabilities, required: true },
    }),
    generic_resources: listOf(genericResource),
  }),
})

/** Compose also takes the words of `restart` here. */
const restartCondition = oneOf(
  ['none', 'on-failure', 'any', 'no', 'always', 'unless-stopped'],
  'none, on-failure or any',
)

export const deploy: ValueParser<ComposeDeploy> = transform(
  struct<ComposeDeploy>(
    {
      mode: text,
      replicas: integer(0),
      labels,
      update_config: updateConfig,
      rollback_config: updateConfig,
      resources,
      restart_policy: struct<Part<ComposeDeploy, 'restart_policy'>>({
        condition: unlessBlank(restartCondition),
        delay: duration,
        max_attempts: integer(0),
        window: duration,
      }),
      placement: struct<Part<ComposeDeploy, 'placement'>>({
        constraints: strings,
        preferences: listOf(struct<{ spread?: string }>({ spread: text })),
        max_replicas_per_node: integer(0),
      }),
      endpoint_mode: text,
    },
    { keepsEmpty: ['restart_policy'] },
  ),
  (parsed) => ({ resources: {}, placement: {}, ...parsed }),
)
