import { resolveBuildContext } from './absolute-paths.ts'
import { asEntries, asList, asString, type ComposeValue, isMapping } from './compose-value.ts'
import { DEFAULT_DEPENDENCY, namesToMapping, toBuildMapping, toSequence } from './merge.ts'
import { normalizeMount } from './mounts.ts'
import {
  boolean,
  bytes,
  commandLine,
  duration,
  labels,
  listOf,
  mapping,
  type Normalizer,
  number,
  string,
  stringList,
  toKeyValues,
  trueOrOmitted,
  unchanged,
} from './normalizers.ts'
import { normalizePort } from './ports.ts'

const ports: Normalizer = (input, path, { report }) => {
  const normalized = asList(input).flatMap(
    (entry, index) =>
      normalizePort(entry) ??
      report([...path, `${index}`], 'expected a port such as 8080:80') ??
      [],
  )
  // Merged files may list the same port twice.
  const unique = [...new Map(normalized.map((entry) => [JSON.stringify(entry), entry])).values()]
  return unique.length > 0 ? unique : undefined
}

const volumes: Normalizer = (input, _path, { resolve }) => {
  const normalized = asList(input).map((entry) => normalizeMount(entry, resolve))
  const unique = [
    ...new Map(normalized.map((entry) => [asString(entry['target']), entry])).values(),
  ]
  return unique.length > 0 ? unique : undefined
}

/** A service's `configs` or `secrets`. Of two entries with the same target, the later one wins. */
const fileReferences =
  (folder: string): Normalizer =>
  (input) => {
    const normalized = asList(input).map((entry) => {
      if (isMapping(entry)) return entry
      return { source: entry, ...(folder !== '' && { target: `${folder}${asString(entry)}` }) }
    })
    const targetPath = (entry: ComposeValue) =>
      isMapping(entry) ? asString(entry['target'] ?? entry['source']) : ''
    const unique = [...new Map(normalized.map((entry) => [targetPath(entry), entry])).values()]
    return unique.length > 0 ? unique : undefined
  }

const healthcheck = mapping({
  test: (input) => {
    if (typeof input === 'string') return ['CMD-SHELL', input]
    return asList(input).map(asString)
  },
  timeout: duration,
  interval: duration,
  start_period: duration,
  start_interval: duration,
  retries: number,
  disable: trueOrOmitted,
})

const limits = mapping({ cpus: number, memory: bytes, pids: number })
const reservations = mapping({
  cpus: number,
  memory: bytes,
  devices: unchanged,
  generic_resources: unchanged,
})
const updateConfig = mapping({
  parallelism: number,
  delay: duration,
  monitor: duration,
  max_failure_ratio: number,
  failure_action: string,
  order: string,
})

const deploy: Normalizer = (input, path, context) => {
  const normalized = mapping({
    mode: string,
    replicas: number,
    labels,
    endpoint_mode: string,
    update_config: updateConfig,
    rollback_config: updateConfig,
    resources: mapping({ limits, reservations }),
    restart_policy: mapping({
      condition: string,
      delay: duration,
      max_attempts: number,
      window: duration,
    }),
    placement: mapping({
      constraints: stringList,
      preferences: unchanged,
      max_replicas_per_node: number,
    }),
  })(input, path, context)
  return isMapping(normalized) ? { resources: {}, placement: {}, ...normalized } : normalized
}

const build: Normalizer = (input, path, context) => {
  const normalized = mapping({
    context: (buildContext) => resolveBuildContext(asString(buildContext) || '.', context.resolve),
    dockerfile: string,
    dockerfile_inline: string,
    target: string,
    network: string,
    isolation: string,
    args: buildArgs,
    additional_contexts: (contexts) => nonEmpty(toKeyValues(contexts)),
    labels,
    cache_from: stringList,
    cache_to: stringList,
    extra_hosts: extraHosts,
    tags: stringList,
    platforms: stringList,
    no_cache: trueOrOmitted,
    pull: trueOrOmitted,
    privileged: trueOrOmitted,
    shm_size: bytes,
    ssh: (keys) => toSequence(keys),
    secrets: fileReferences(''),
    ulimits: unchanged,
    entitlements: stringList,
    no_cache_filter: stringList,
    provenance: string,
    sbom: string,
  })(toBuildMapping(input), path, context)
  if (!isMapping(normalized)) return normalized
  const isInline = normalized['dockerfile_inline'] !== undefined
  return {
    context: context.resolve('.'),
    ...(!isInline && { dockerfile: 'Dockerfile' }),
    ...normalized,
  }
}

const dependencies: Normalizer = (input) => {
  const entries = asEntries(namesToMapping(input, DEFAULT_DEPENDENCY)).map(([name, options]) => {
    return [name, { ...DEFAULT_DEPENDENCY, ...(isMapping(options) ? options : {}) }] as const
  })
  return entries.length > 0 ? Object.fromEntries(entries) : undefined
}

/** Converts `/dev/a:/dev/b:rw` to the long syntax. */
const device: Normalizer = (input) => {
  if (isMapping(input)) return input
  const [source = '', target = source, permissions = 'rwm'] = asString(input).split(':')
  return { source, target, permissions }
}

/** An argument without a value is taken from the environment, or dropped if it is unset there. */
const buildArgs: Normalizer = (input, _path, { lookup }) =>
  nonEmpty(
    Object.fromEntries(
      Object.entries(toKeyValues(input)).flatMap(([name, value]) => {
        const resolved = value ?? lookup(name)
        return resolved === undefined ? [] : [[name, resolved]]
      }),
    ),
  )

const nonEmpty = (value: ComposeValue): ComposeValue | undefined =>
  asEntries(value).length > 0 ? value : undefined

/** Converts `extra_hosts` to a sorted list of `name=address`. */
const extraHosts: Normalizer = (input) => {
  const entries = isMapping(input)
    ? asEntries(input).flatMap(([name, ip]) =>
        asList(ip).map((entry) => `${name}=${asString(entry)}`),
      )
    : asList(input).map((entry) => asString(entry).replace(/^([^:=]+)[:=]\[?(.*?)\]?$/, '$1=$2'))
  return entries.length > 0 ? [...new Set(entries)].sort() : undefined
}

const hooks = listOf(
  mapping({
    command: commandLine,
    image: string,
    user: string,
    privileged: trueOrOmitted,
    working_dir: string,
    environment: toKeyValues,
    per_replica: trueOrOmitted,
  }),
)

/** The normalizer of every key of a service. */
export const SERVICE_NORMALIZERS: Record<string, Normalizer> = {
  'x-serfnode': unchanged,
  annotations: labels,
  attach: boolean,
  blkio_config: unchanged,
  build,
  cap_add: stringList,
  cap_drop: stringList,
  cgroup: string,
  cgroup_parent: string,
  command: commandLine,
  configs: fileReferences(''),
  container_name: string,
  cpu_count: number,
  cpu_percent: number,
  cpu_period: number,
  cpu_quota: number,
  cpu_rt_period: number,
  cpu_rt_runtime: number,
  cpu_shares: number,
  cpus: number,
  cpuset: string,
  credential_spec: unchanged,
  deploy,
  develop: unchanged,
  depends_on: dependencies,
  device_cgroup_rules: stringList,
  devices: listOf(device),
  dns: stringList,
  dns_opt: stringList,
  dns_search: stringList,
  domainname: string,
  entrypoint: commandLine,
  expose: stringList,
  external_links: stringList,
  environment: (input) => nonEmpty(toKeyValues(input)),
  env_file: listOf((entry, _path, { resolve }) => {
    const file = isMapping(entry) ? entry : { path: entry }
    return { required: true, ...file, path: resolve(asString(file['path'])) }
  }),
  extra_hosts: extraHosts,
  group_add: stringList,
  healthcheck,
  hostname: string,
  image: string,
  init: boolean,
  ipc: string,
  isolation: string,
  labels,
  links: stringList,
  logging: mapping({ driver: string, options: labels }),
  mac_address: string,
  mem_limit: bytes,
  mem_reservation: bytes,
  mem_swappiness: bytes,
  memswap_limit: bytes,
  network_mode: string,
  networks: (input) => nonEmpty(namesToMapping(input, null)),
  oom_kill_disable: trueOrOmitted,
  oom_score_adj: number,
  pid: string,
  pids_limit: number,
  platform: string,
  ports,
  privileged: trueOrOmitted,
  profiles: stringList,
  pull_policy: string,
  read_only: trueOrOmitted,
  restart: string,
  runtime: string,
  scale: number,
  secrets: fileReferences('/run/secrets/'),
  security_opt: stringList,
  shm_size: bytes,
  stdin_open: trueOrOmitted,
  stop_grace_period: duration,
  stop_signal: string,
  storage_opt: labels,
  sysctls: labels,
  tmpfs: stringList,
  tty: trueOrOmitted,
  ulimits: unchanged,
  user: string,
  userns_mode: string,
  uts: string,
  volumes,
  volumes_from: stringList,
  gpus: (input) => (input === 'all' ? [{ count: -1 }] : input),
  label_file: listOf((file, _path, { resolve }) => resolve(asString(file))),
  post_start: hooks,
  pre_start: hooks,
  pre_stop: hooks,
  pull_refresh_after: string,
  use_api_socket: trueOrOmitted,
  working_dir: string,
}
