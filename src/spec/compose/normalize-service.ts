import { resolveBuildContext } from './absolute-paths.ts'
import { asEntries, asList, asString, type ComposeValue, isMapping } from './compose-value.ts'
import { DEFAULT_DEPENDENCY, namesToMapping, toBuildMapping } from './merge.ts'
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

const ports: Normalizer = (tree, path, { report }) => {
  const found = asList(tree).flatMap(
    (one, at) =>
      normalizePort(one) ?? report([...path, `${at}`], 'expected a port such as 8080:80') ?? [],
  )
  // The same port of two files is one.
  const all = [...new Map(found.map((one) => [JSON.stringify(one), one])).values()]
  return all.length > 0 ? all : undefined
}

const volumes: Normalizer = (tree, _path, { resolve }) => {
  const found = asList(tree).map((one) => normalizeMount(one, resolve))
  const all = [...new Map(found.map((one) => [asString(one['target']), one])).values()]
  return all.length > 0 ? all : undefined
}

/** Of a config or secret; two at one place are one. */
const files =
  (folder: string): Normalizer =>
  (tree) => {
    const found = asList(tree).map((one) => {
      if (isMapping(one)) return one
      return { source: one, ...(folder !== '' && { target: `${folder}${asString(one)}` }) }
    })
    const placeOf = (one: ComposeValue) =>
      isMapping(one) ? asString(one['target'] ?? one['source']) : ''
    const all = [...new Map(found.map((one) => [placeOf(one), one])).values()]
    return all.length > 0 ? all : undefined
  }

const healthcheck = mapping({
  test: (tree) => {
    if (typeof tree === 'string') return ['CMD-SHELL', tree]
    return asList(tree).map(asString)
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
const update = mapping({
  parallelism: number,
  delay: duration,
  monitor: duration,
  max_failure_ratio: number,
  failure_action: string,
  order: string,
})

const deploy: Normalizer = (tree, path, around) => {
  const found = mapping({
    mode: string,
    replicas: number,
    labels,
    endpoint_mode: string,
    update_config: update,
    rollback_config: update,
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
  })(tree, path, around)
  return isMapping(found) ? { resources: {}, placement: {}, ...found } : found
}

const build: Normalizer = (tree, path, around) => {
  const found = mapping({
    context: (context) => resolveBuildContext(asString(context) || '.', around.resolve),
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
    extra_hosts: hosts,
    tags: stringList,
    platforms: stringList,
    no_cache: trueOrOmitted,
    pull: trueOrOmitted,
    privileged: trueOrOmitted,
    shm_size: bytes,
    ssh: unchanged,
    secrets: files(''),
    ulimits: unchanged,
    entitlements: stringList,
  })(toBuildMapping(tree), path, around)
  if (!isMapping(found)) return found
  const isInline = found['dockerfile_inline'] !== undefined
  return {
    context: around.resolve('.'),
    ...(!isInline && { dockerfile: 'Dockerfile' }),
    ...found,
  }
}

const dependencies: Normalizer = (tree) => {
  const all = asEntries(namesToMapping(tree, DEFAULT_DEPENDENCY)).map(([name, how]) => {
    return [name, { ...DEFAULT_DEPENDENCY, ...(isMapping(how) ? how : {}) }] as const
  })
  return all.length > 0 ? Object.fromEntries(all) : undefined
}

/** `/dev/a:/dev/b:rw` as a map. */
const device: Normalizer = (tree) => {
  if (isMapping(tree)) return tree
  const [source = '', target = source, permissions = 'rwm'] = asString(tree).split(':')
  return { source, target, permissions }
}

/** Those without a value have it from the environment, or are none. */
const buildArgs: Normalizer = (tree, _path, { lookup }) =>
  nonEmpty(
    Object.fromEntries(
      Object.entries(toKeyValues(tree)).flatMap(([name, value]) => {
        const found = value ?? lookup(name)
        return found === undefined ? [] : [[name, found]]
      }),
    ),
  )

const nonEmpty = (tree: Record<string, string | null>): ComposeValue | undefined =>
  Object.keys(tree).length > 0 ? tree : undefined

/** `name=address`, in the order of their letters. */
const hosts: Normalizer = (tree) => {
  const all = isMapping(tree)
    ? asEntries(tree).flatMap(([name, ip]) => asList(ip).map((one) => `${name}=${asString(one)}`))
    : asList(tree).map((one) => asString(one).replace(/^([^:=]+)[:=]\[?(.*?)\]?$/, '$1=$2'))
  return all.length > 0 ? [...new Set(all)].sort() : undefined
}

/** The keys of a service, each with the form that Compose gives it. */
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
  configs: files(''),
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
  environment: (tree) => nonEmpty(toKeyValues(tree)),
  env_file: unchanged,
  extra_hosts: hosts,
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
  networks: (tree) => nonEmptyTree(namesToMapping(tree, null)),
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
  secrets: files('/run/secrets/'),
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
  volume_driver: string,
  working_dir: string,
}

const nonEmptyTree = (tree: ComposeValue): ComposeValue | undefined =>
  asEntries(tree).length > 0 ? tree : undefined
