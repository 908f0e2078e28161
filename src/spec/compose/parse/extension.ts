// `x-serfnode`, at the top of a Compose file and in a service.

import { restartUnhealthy } from '../../container/restart.ts'
import { type RawTemplate, templateKeys } from '../../container/templates.ts'
import { FIXED_EVENT_KEYS, NAMED_EVENT_KEY } from '../../event-names.ts'
import { text } from '../../keys/value-parsers.ts'
import { handlerKeys, readEvent } from '../../node-file/handlers.ts'
import { MAX_PROJECT_HANDLERS } from '../../service/project-handlers.ts'
import { CALLER_PATTERN } from '../../service/reachable-from.ts'
import { formatGoDuration } from '../../units.ts'
import { fieldsOf, recordOf, transform } from '../../yaml/combinators.ts'
import { boolean, oneOf } from '../../yaml/scalars.ts'
import { listOf, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { report } from '../../yaml/yaml-value.ts'
import { CLUSTER_NAME, CLUSTER_NAME_RULE, isClusterName } from '../cluster-name.ts'
import type {
  ComposeHandler,
  ComposeTemplate,
  ProjectExtension,
  ServiceExtension,
} from '../model-parts.ts'
import { projectBackup, serviceBackup } from './backup.ts'
import { envCommand } from './command.ts'
import type { ParseContext } from './context.ts'
import { databases } from './databases.ts'
import { acmeDns, ingress } from './ingress.ts'
import { members, primary } from './members.ts'
import { fileMode } from './mounts.ts'
import { subnetPool } from './network.ts'
import { alerts, autoscale, schedule } from './policies.ts'
import { struct, unlessBlank } from './values.ts'

const toDuration = (ms: number): string => formatGoDuration(ms * 1e6)

const clusterName = transform(
  { ...text, schema: { ...text.schema, pattern: CLUSTER_NAME.source } },
  (name, at) => (isClusterName(name) ? name : report(at, `expected ${CLUSTER_NAME_RULE}`)),
)

const caller = transform(
  { ...text, schema: { ...text.schema, pattern: CALLER_PATTERN.source } },
  (name, at) =>
    CALLER_PATTERN.test(name)
      ? name
      : report(at, "expected a project's name, which may end in *, or nodes"),
)

const commonFields = {
  reachable_from: listOf(caller),
  on_cut: unlessBlank(oneOf(['both', 'majority'] as const)),
  restart_unhealthy: transform(restartUnhealthy, ({ after, times }) => ({
    after: toDuration(after),
    times,
  })),
}

export const serviceExtension = (context: ParseContext): ValueParser<ServiceExtension> =>
  struct<ServiceExtension>(
    {
      ...commonFields,
      api: boolean,
      templates: listOf(template(context)),
      schedule,
      autoscale,
      ingress: ingress(context),
      members,
      primary,
      backup: serviceBackup,
      databases,
    },
    {
      keepsEmpty: ['backup', 'reachable_from'],
      hints: { replicated: 'write it at the volume, below the top-level key volumes' },
    },
  )

export const projectExtension = (context: ParseContext): ValueParser<ProjectExtension> =>
  struct<ProjectExtension>(
    {
      ...commonFields,
      cluster: unlessBlank(clusterName),
      env_command: envCommand,
      subnet_pool: subnetPool,
      handlers: handlers(context),
      alerts,
      backup: projectBackup(context),
      acme_dns: acmeDns(context),
    },
    { keepsEmpty: ['reachable_from'] },
  )

const template = ({ resolve }: ParseContext): ValueParser<ComposeTemplate> =>
  transform(
    fieldsOf<Partial<RawTemplate> & { target: string }>({
      ...templateKeys,
      source: { parser: transform(text, resolve), description: '' },
      mode: { parser: fileMode, description: '' },
    } as never),
    ({ every, mode, ...rest }, at) => {
      if ((rest.source === undefined) === (rest.content === undefined))
        return report(at, 'expected one of source and content')
      return {
        ...rest,
        ...(every !== undefined && { every: toDuration(every) }),
        ...(mode !== undefined && { mode: `0${mode.toString(8)}` }),
      }
    },
  )

const isNodeEvent = (key: string): boolean => key === 'start' || key === 'stop'

const eventSchema = {
  anyOf: [
    { enum: [...new Set(FIXED_EVENT_KEYS)].filter((key) => !isNodeEvent(key)) },
    { pattern: NAMED_EVENT_KEY.source },
  ],
}

const eventKey: ValueParser<string> = transform({ ...text, schema: eventSchema }, (key, at) =>
  isNodeEvent(key)
    ? report(
        at,
        `"${key}" is an event of a node; a project has release-finished and replica-${key === 'stop' ? 'stopped' : 'started'}`,
      )
    : readEvent(at, key),
)

const handlers = ({ resolve }: ParseContext): ValueParser<Record<string, ComposeHandler>> => {
  const file = transform(text, resolve)
  const handler = shortOrLong<ComposeHandler>(
    transform(file, (path) => ({ file: path })),
    struct<ComposeHandler>(
      {
        file,
        run_on: oneOf(['all', 'one'] as const),
        timeout: transform(handlerKeys.timeout.parser, toDuration),
        concurrency: handlerKeys.concurrency.parser,
        docker_socket: boolean,
      },
      { required: ['file'] },
    ),
  )
  return transform(recordOf('a map from events to files', handler, eventKey), (byEvent, at) => {
    const conflict = findConflict(Object.values(byEvent))
    if (conflict) return report(at, conflict)
    const files = new Set(Object.values(byEvent).map((each) => each.file))
    return files.size > MAX_PROJECT_HANDLERS
      ? report(at, `a project may have ${MAX_PROJECT_HANDLERS} handler files, not ${files.size}`)
      : byEvent
  })
}

/** Events that name the same file share one handler, and with it its options. */
const findConflict = (all: readonly ComposeHandler[]): string | undefined => {
  for (const handler of all) {
    const sharing = all.filter(({ file }) => file === handler.file)
    if (handler.run_on === 'one' && sharing.some(({ run_on }) => run_on !== 'one'))
      return `${handler.file} runs on one host for some events and on all for others; give each the same run_on, or use two files`
    for (const [key, value] of Object.entries(handler)) {
      if (sharing.some((other) => (other[key as keyof ComposeHandler] ?? value) !== value))
        return `${key} of ${handler.file} is given twice, with different values`
    }
  }
  return undefined
}
