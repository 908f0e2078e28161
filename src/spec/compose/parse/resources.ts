// Parsers of the top-level networks, volumes, configs, secrets and models.

import { stringMap, text } from '../../keys/value-parsers.ts'
import { integer, recordOf, transform } from '../../yaml/combinators.ts'
import { boolean, matching } from '../../yaml/scalars.ts'
import { listOf, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { isNull, report, type YamlValue } from '../../yaml/yaml-value.ts'
import type {
  ComposeConfig,
  ComposeModel,
  ComposeNetwork,
  ComposeSecret,
  ComposeVolume,
  SubnetPoolSetting,
} from '../model.ts'
import type { ParseContext } from './context.ts'
import { subnetPool } from './network.ts'
import { volumeExtension } from './standby.ts'
import { labels, struct } from './values.ts'

/** The name of a service or of a top-level resource. */
export const keyName = matching('a name of letters, digits, "_", "." and "-"', /^[\w.-]+$/)

/** A resource as written: `external: {name: x}` is the old form of `name: x`. */
type Written<T> = Omit<T, 'name' | 'external'> & WrittenName
type WrittenName = { name?: string; external?: boolean | { name?: string } }

const common = {
  name: text,
  external: shortOrLong<NonNullable<WrittenName['external']>>(
    boolean,
    struct<{ name?: string }>({ name: text }),
  ),
  labels,
}

const driver = { driver: text, driver_opts: stringMap }

type Ipam = NonNullable<ComposeNetwork['ipam']>

const ipam = struct<Ipam>({
  driver: text,
  config: listOf(
    struct<NonNullable<Ipam['config']>[number]>({
      subnet: text,
      ip_range: text,
      gateway: text,
      aux_addresses: stringMap,
    }),
  ),
  options: stringMap,
})

export const networkExtension = struct<SubnetPoolSetting>({ subnet_pool: subnetPool })

const network = struct<Written<ComposeNetwork>>(
  {
    ...common,
    ...driver,
    ipam,
    internal: boolean,
    attachable: boolean,
    enable_ipv4: boolean,
    enable_ipv6: boolean,
    'x-serfnode': networkExtension,
  },
  { keepsEmpty: ['external', 'enable_ipv4', 'enable_ipv6'] },
)

const volume = transform(
  struct<Written<ComposeVolume>>(
    { ...common, ...driver, 'x-serfnode': volumeExtension },
    { keepsEmpty: ['external'], hints: { replicated: 'write it below x-serfnode' } },
  ),
  (parsed, at) => {
    const extra = Object.keys(parsed).find(
      (key) => !['name', 'external', 'x-serfnode'].includes(key),
    )
    if (parsed.external && extra) report(at, `an external volume already exists; remove ${extra}`)
    return parsed
  },
)

/** A config or a secret has one of `sources`, unless it comes from elsewhere. */
const withOneSource = <T extends WrittenName>(
  parser: ValueParser<T>,
  sources: readonly string[],
): ValueParser<T> =>
  transform(parser, (parsed, at) => {
    const given = sources.filter((key) => key in parsed)
    if (given.length > 1) report(at, `has ${given.join(' and ')}; keep one`)
    if (given.length === 0 && !parsed.external && !('driver' in parsed))
      report(at, `expected one of ${sources.join(', ')}`)
    return parsed
  })

const model = struct<ComposeModel>(
  { name: text, model: text, context_size: integer(0), runtime_flags: listOf(text) },
  { required: ['model'] },
)

/** The parsers of the top-level sections, which give each resource the name that the engine knows. */
export const resourceParsers = (project: string, { resolve }: ParseContext) => {
  const content = {
    ...common,
    file: transform(text, resolve),
    environment: text,
    template_driver: text,
  }
  const config = struct<Written<ComposeConfig>>(
    { ...content, content: text },
    { keepsEmpty: ['external', 'content'] },
  )
  const secret = struct<Written<ComposeSecret>>(
    { ...content, ...driver },
    { keepsEmpty: ['external'] },
  )
  return {
    networks: section(
      project,
      transform(orEmpty(network), (parsed) => ({ ipam: {}, ...parsed })),
    ),
    volumes: section(
      project,
      orEmpty(transform(volume, (parsed) => withAbsoluteDevice(parsed, resolve))),
    ),
    configs: section(project, withOneSource(config, ['file', 'environment', 'content'])),
    secrets: section(project, withOneSource(secret, ['file', 'environment'])),
    models: recordOf('a map of models', model, keyName),
  }
}

/** A local volume can be a folder of the host. */
const withAbsoluteDevice = (
  volume: Written<ComposeVolume>,
  resolve: ParseContext['resolve'],
): Written<ComposeVolume> => {
  const { o, device } = volume.driver_opts ?? {}
  if (volume.driver !== 'local' || o !== 'bind' || !device) return volume
  return { ...volume, driver_opts: { ...volume.driver_opts, device: resolve(device) } }
}

const orEmpty = <T extends object>(parser: ValueParser<T>): ValueParser<Partial<T>> => ({
  ...parser,
  read: (value) => (isNull(value) ? {} : parser.read(value)),
})

const section = <T extends WrittenName>(project: string, parser: ValueParser<T>) =>
  transform(recordOf('a map of names', transform(parser, moveExternalName), keyName), (resources) =>
    Object.fromEntries(
      Object.entries(resources).map(([key, resource]) => [
        key,
        { name: resource.external ? key : `${project}_${key}`, ...resource },
      ]),
    ),
  )

const moveExternalName = <T extends WrittenName>({ external, name, ...rest }: T, at: YamlValue) => {
  const oldName = typeof external === 'object' ? external.name : undefined
  if (name && oldName && name !== oldName) report(at, 'name and external.name differ; keep name')
  const given = name ?? oldName
  return { ...(given && { name: given }), ...rest, ...(external && { external: true }) }
}
