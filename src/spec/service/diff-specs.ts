// Names what differs between two versions of a service. Values are left out: they may be secret.
import { isDeepStrictEqual } from 'node:util'
import { hooksFingerprint } from './hooks.ts'
import { withoutSubnetPool } from './networking.ts'
import type { ServiceSpec } from './service-spec.ts'

type Settings = Readonly<Record<string, unknown>>

const SECRETS_FOLDER = '/run/secrets/'

/** The Compose keys of those fields of the engine whose key is not their name in snake case. */
const COMPOSE_KEYS: Readonly<Record<string, string>> = {
  CgroupnsMode: 'cgroup',
  CpusetCpus: 'cpuset',
  DeviceRequests: 'gpus',
  DnsOptions: 'dns_opt',
  IpcMode: 'ipc',
  LogConfig: 'logging',
  Memory: 'mem_limit',
  MemoryReservation: 'mem_reservation',
  MemorySwap: 'memswap_limit',
  MemorySwappiness: 'mem_swappiness',
  NanoCpus: 'cpus',
  OpenStdin: 'stdin_open',
  PidMode: 'pid',
  ReadonlyRootfs: 'read_only',
  StopTimeout: 'stop_grace_period',
  UTSMode: 'uts',
}

/** The settings of the containers: Compose keys, `$VARIABLE`, `secret NAME`, `file PATH` and `./PATH`. */
export const diffSpecs = (first: ServiceSpec, second: ServiceSpec): string[] =>
  diffSettings(containerSettings(first), containerSettings(second))

/** The variables, secrets and configs to which `next` gives a value that `current` does not have. */
export const diffSecrets = (current: ServiceSpec, next: ServiceSpec): string[] => {
  const [before, after] = [secretValues(current), secretValues(next)]
  return diffSettings(before, after).filter((name) => after[name] !== undefined)
}

const diffSettings = (a: Settings, b: Settings): string[] =>
  Object.keys({ ...a, ...b }).filter((name) => !isDeepStrictEqual(a[name], b[name]))

const containerSettings = (spec: ServiceSpec): Settings => {
  const { Image: _, Env: __, Entrypoint, Cmd, ExposedPorts, ...container } = spec.container
  const { Mounts, Binds, PortBindings, NetworkMode, Links, ...host } = spec.host
  const { networking } = spec
  const ports = describePorts(spec)
  const published = ports.map(({ target, protocol }) => `${target}/${protocol}`)
  return {
    // The id of one image may differ between engines.
    image: [spec.image, spec.image_mark, spec.image_platform],
    command: [Entrypoint, Cmd],
    volumes: [Mounts, Binds, spec.replicated],
    ports: [ports, PortBindings],
    expose: Object.keys(ExposedPorts ?? {}).filter((port) => !published.includes(port)),
    networks: [
      NetworkMode,
      spec.networks,
      networking?.namespaces,
      networking?.attachments.map(withoutSubnetPool) ?? [],
    ],
    links: [networking?.links ?? [], networking?.external_links, Links],
    container_name: spec.container_name,
    hooks: spec.hooks && hooksFingerprint(spec.hooks),
    'x-serfnode': [spec.templates, spec.uses_api],
    ...byComposeKey({ ...container, ...host }),
    ...variables(spec.container.Env),
    ...Object.fromEntries(spec.files.map((file) => [fileName(file.path), file])),
    ...Object.fromEntries(
      (spec.paths ?? []).map(({ source, path = source, copy }) => [path, copy]),
    ),
  }
}

const secretValues = (spec: ServiceSpec): Settings => ({
  ...variables(spec.container.Env),
  ...hookVariables(spec),
  ...Object.fromEntries(spec.files.map(({ path, content }) => [fileName(path), content])),
})

const variables = (environment: readonly string[] = [], suffix = ''): Settings =>
  Object.fromEntries(environment.map((each) => [`$${each.split('=')[0]}${suffix}`, each]))

const hookVariables = ({ hooks = {} }: ServiceSpec): Settings => {
  const { pre_start = [], post_start = [], pre_stop = [] } = hooks
  const all = [...pre_start, ...post_start, ...pre_stop]
  return variables(
    all.flatMap(({ environment = [] }) => environment),
    ' of a hook',
  )
}

/** A spec does not say whether a file elsewhere is a config or a secret. */
const fileName = (path: string): string =>
  path.startsWith(SECRETS_FOLDER) ? `secret ${path.slice(SECRETS_FOLDER.length)}` : `file ${path}`

/** In one form for both kinds of spec, so that leaving the legacy network changes no TCP port. */
const describePorts = ({ networking, ports }: ServiceSpec) =>
  networking?.ports ?? ports.map((port) => ({ ...port, protocol: 'tcp' }))

const byComposeKey = (fields: Settings): Settings =>
  Object.fromEntries(
    Object.entries(fields).map(([field, value]) => [
      Object.hasOwn(COMPOSE_KEYS, field) ? COMPOSE_KEYS[field] : toSnakeCase(field),
      value,
    ]),
  )

const toSnakeCase = (name: string): string =>
  name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toLowerCase()
