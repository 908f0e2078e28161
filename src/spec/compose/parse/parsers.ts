import { device, setOf, text } from '../../keys/value-parsers.ts'
import { recordOf, transform } from '../../yaml/combinators.ts'
import { boolean, matching, oneOf } from '../../yaml/scalars.ts'
import { listOf, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import type { ComposeEnvFile, ComposeService, ComposeWatchRule } from '../model.ts'
import { build } from './build.ts'
import { command } from './command.ts'
import type { ParseContext } from './context.ts'
import { deploy } from './deploy.ts'
import { serviceExtension } from './extension.ts'
import { dependencies, healthcheck, hook, preStartHook, restart } from './lifecycle.ts'
import { fileReferences, mounts, tmpfs, volumeSources } from './mounts.ts'
import { expose, extraHosts, networks, ports } from './network.ts'
import {
  asWritten,
  duration,
  labels,
  namesOrMap,
  number,
  orNull,
  strings,
  struct,
  uniqueBy,
  unlessBlank,
  variables,
} from './values.ts'

type Value<K extends keyof ComposeService> = NonNullable<ComposeService[K]>

/** The parsers that only Compose files need. The key table picks one for each such key. */
export type ComposeParsers = ReturnType<typeof createComposeParsers>

export const createComposeParsers = (context: ParseContext) => {
  const path = transform(text, context.resolve)
  return {
    asWritten,
    build: build(context),
    command,
    configs: fileReferences(),
    containerName,
    credentialSpec: struct<Value<'credential_spec'>>({ config: text, file: text, registry: text }),
    dependencies,
    deploy,
    develop: struct<Value<'develop'>>({ watch: listOf(watchRule(path)) }),
    devices: uniqueBy(
      listOf(device, { allowSingle: true }),
      ({ source, target }) => target ?? source,
    ),
    duration,
    envFiles: listOf(envFile(path), { allowSingle: true }),
    expose,
    extension: serviceExtension(context),
    extraHosts,
    healthcheck,
    hooks: listOf(hook),
    labels,
    models,
    mounts: mounts(context.resolve),
    networks,
    number,
    paths: listOf(path, { allowSingle: true }),
    period: unlessBlank(matching('a period such as 12h or 1w3d', /^(\d+[wdhms])+$/)),
    ports,
    preStartHooks: listOf(preStartHook),
    provider,
    pullPolicy,
    restart,
    secrets: fileReferences('/run/secrets'),
    securityOptions,
    strings,
    tmpfs,
    variables,
    volumeSources,
  }
}

const containerName = unlessBlank(
  matching('a name of two or more letters, digits, "_", "." and "-"', /^[a-zA-Z0-9][\w.-]+$/),
)

const pullPolicy = transform(
  unlessBlank(
    matching(
      'always, never, missing, build, daily, weekly, or a period such as every_12h',
      /^(always|never|missing|if_not_present|build|refresh|daily|weekly|every_(\d+[wdhms])+)$/,
    ),
  ),
  (policy) => (policy === 'if_not_present' ? 'missing' : policy),
)

const securityOptions = setOf(
  matching(
    'an option such as no-new-privileges or label=disable',
    /^(no-new-privileges$|[\w-]+[=:].)/,
  ),
)

const envFile = (path: ValueParser<string>): ValueParser<ComposeEnvFile> =>
  transform(
    shortOrLong<Omit<ComposeEnvFile, 'required'>>(
      transform(path, (file) => ({ path: file })),
      struct<{ path: string; required?: boolean; format?: string }>(
        { path, required: boolean, format: oneOf(['raw'], 'raw') },
        { required: ['path'], keepsEmpty: ['required'] },
      ),
    ),
    (file) => ({ required: true, ...file }),
  )

const watchRule = (path: ValueParser<string>): ValueParser<ComposeWatchRule> =>
  struct<ComposeWatchRule>(
    {
      path,
      action: oneOf(['rebuild', 'sync', 'restart', 'sync+restart', 'sync+exec']),
      target: text,
      exec: hook,
      include: strings,
      ignore: strings,
      initial_sync: boolean,
    },
    { required: ['path', 'action'] },
  )

const models = namesOrMap<Value<'models'>[string]>(
  orNull(
    struct<{ endpoint_var?: string; model_var?: string }>({ endpoint_var: text, model_var: text }),
  ),
  null,
)

const provider = struct<Value<'provider'>>(
  { type: text, options: recordOf('a map', listOf(text, { allowSingle: true })) },
  { required: ['type'] },
)
