import { obsoleteKeyHints, serviceKeys } from '../../keys/table.ts'
import { type FieldSpecs, readFields, type ValueParser } from '../../yaml/value-parser.ts'
import type { ComposeDependency, ComposeService } from '../model.ts'
import type { ParseContext } from './context.ts'
import { DEFAULT_DEPENDENCY } from './lifecycle.ts'
import { createComposeParsers } from './parsers.ts'
import { dropEmpty } from './values.ts'

/** Parses a service with the parsers that the key table names. */
export const serviceParser = (context: ParseContext): ValueParser<ComposeService> => {
  const compose = createComposeParsers(context)
  const fields = Object.fromEntries(
    serviceKeys.map(([name, { parser }]) => [
      name,
      { parser: typeof parser === 'function' ? parser(compose) : parser, description: '' },
    ]),
  ) as FieldSpecs<ComposeService>
  const kept = serviceKeys.flatMap(([name, { keepsEmpty }]) => (keepsEmpty ? name : []))
  return {
    expected: 'a map with an image, or with build',
    schema: {},
    read: (value) => {
      const service = readFields(value, fields, { hints: obsoleteKeyHints, extensions: true })
      return service && addImpliedKeys(dropEmpty(service, kept))
    },
  }
}

/** Adds what other keys imply, such as the default network. */
const addImpliedKeys = (service: ComposeService): ComposeService => {
  const { command = null, entrypoint = null, image, pre_start, deploy, scale } = service
  // These two always come last, so that `config` prints its own output unchanged.
  const { depends_on: declared, networks, ...rest } = service
  const depends_on = { ...impliedDependencies(service), ...declared }
  const hasNetwork = networks || service.network_mode || service.provider
  return {
    ...rest,
    command,
    entrypoint,
    ...(Object.keys(depends_on).length > 0 && { depends_on }),
    ...(networks && { networks }),
    ...(!hasNetwork && { networks: { default: null } }),
    ...(pre_start && image && { pre_start: pre_start.map((hook) => ({ image, ...hook })) }),
    ...(deploy && scale !== undefined && { deploy: { replicas: scale, ...deploy } }),
  }
}

const impliedDependencies = (service: ComposeService): Record<string, ComposeDependency> => {
  const { links = [], volumes_from = [], network_mode, ipc, pid, uts } = service
  const firstPart = (reference: string): string => reference.split(':')[0] ?? ''
  const linked = [
    ...links.map(firstPart),
    ...[network_mode, ipc, pid, uts].flatMap((mode = '') => /^service:(.+)$/.exec(mode)?.[1] ?? []),
  ]
  const volumeSources = volumes_from.filter((source) => !source.startsWith('container:'))
  return Object.fromEntries([
    ...volumeSources.map((source) => [firstPart(source), DEFAULT_DEPENDENCY]),
    ...linked.map((name) => [name, { ...DEFAULT_DEPENDENCY, restart: true }]),
  ])
}
