import { restart as restartPolicy } from '../../container/restart.ts'
import { text } from '../../keys/value-parsers.ts'
import { integer, transform } from '../../yaml/combinators.ts'
import { boolean, oneOf } from '../../yaml/scalars.ts'
import { listOf, type ValueParser } from '../../yaml/value-parser.ts'
import { report, scalarText } from '../../yaml/yaml-value.ts'
import type {
  ComposeDependency,
  ComposeHealthcheck,
  ComposeHook,
  ComposePreStartHook,
} from '../model.ts'
import { command } from './command.ts'
import { duration, namesOrMap, orNull, struct, unlessBlank, variables } from './values.ts'

export const DEFAULT_DEPENDENCY: ComposeDependency = {
  condition: 'service_started',
  required: true,
}

const dependencyOptions = struct<Partial<ComposeDependency>>(
  {
    condition: oneOf(['service_started', 'service_healthy', 'service_completed_successfully']),
    restart: boolean,
    required: boolean,
  },
  { keepsEmpty: ['required'] },
)

export const dependencies = namesOrMap<ComposeDependency>(
  transform(orNull(dependencyOptions), (options) => ({ ...DEFAULT_DEPENDENCY, ...options })),
  DEFAULT_DEPENDENCY,
)

/** Compose also takes the words of `deploy.restart_policy` here. */
const RESTART_SYNONYMS = new Map([
  ['none', 'no'],
  ['any', 'always'],
])

const restartText = transform(restartPolicy, ({ policy, times }) =>
  times === undefined ? policy : `${policy}:${times}`,
)

export const restart: ValueParser<string> = unlessBlank({
  ...restartText,
  read: (value) => RESTART_SYNONYMS.get(scalarText(value) ?? '') ?? restartText.read(value),
})

const healthTest = transform(listOf(text, { allowSingle: true }), (words, at) => {
  if (scalarText(at) !== undefined) return ['CMD-SHELL', ...words]
  const [kind = 'NONE'] = words
  if (['CMD', 'CMD-SHELL', 'NONE'].includes(kind)) return words
  return report(at, 'expected a command, or a list that begins with CMD, CMD-SHELL or NONE')
})

export const healthcheck = struct<ComposeHealthcheck>({
  test: healthTest,
  timeout: duration,
  interval: duration,
  retries: integer(0),
  start_period: duration,
  start_interval: duration,
  disable: boolean,
})

const hookFields = {
  command,
  user: text,
  privileged: boolean,
  working_dir: text,
  environment: variables,
}

export const hook = struct<ComposeHook>(hookFields, { required: ['command'] })

export const preStartHook: ValueParser<ComposePreStartHook> = transform(
  struct<Partial<ComposePreStartHook>>(
    { ...hookFields, image: text, per_replica: boolean },
    { keepsEmpty: ['command'] },
  ),
  (options) => ({ command: null, ...options }),
)
