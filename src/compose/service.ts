import { contextFrom } from './absolute-paths.ts'
import {
  as,
  bytes,
  duration,
  each,
  type Form,
  flag,
  labels,
  number,
  pairs,
  same,
  text,
  texts,
  words,
  yes,
} from './forms.ts'
import { asBranch, asBuild, STARTED } from './merge.ts'
import { readMount } from './mounts.ts'
import { readPort } from './ports.ts'
import { entriesOf, isBranch, itemsOf, type Tree, textOf } from './tree.ts'

const ports: Form = (tree, path, { report }) => {
  const found = itemsOf(tree).flatMap(
    (one, at) =>
      readPort(one) ?? report([...path, `${at}`], 'expected a port such as 8080:80') ?? [],
  )
  // The same port of two files is one.
  const all = [...new Map(found.map((one) => [JSON.stringify(one), one])).values()]
  return all.length > 0 ? all : undefined
}

const volumes: Form = (tree, _path, { resolve }) => {
  const found = itemsOf(tree).map((one) => readMount(one, resolve))
  const all = [...new Map(found.map((one) => [textOf(one['target']), one])).values()]
  return all.length > 0 ? all : undefined
}

/** Of a config or secret; two at one place are one. */
const files =
  (folder: string): Form =>
  (tree) => {
    const found = itemsOf(tree).map((one) => {
      if (isBranch(one)) return one
      return { source: one, ...(folder !== '' && { target: `${folder}${textOf(one)}` }) }
    })
    const placeOf = (one: Tree) => (isBranch(one) ? textOf(one['target'] ?? one['source']) : '')
    const all = [...new Map(found.map((one) => [placeOf(one), one])).values()]
    return all.length > 0 ? all : undefined
  }

const healthcheck = as({
  test: (tree) => {
    if (typeof tree === 'string') return ['CMD-SHELL', tree]
    return itemsOf(tree).map(textOf)
  },
  timeout: duration,
  interval: duration,
  start_period: duration,
  start_interval: duration,
  retries: number,
  disable: yes,
})

const limits = as({ cpus: number, memory: bytes, pids: number })
const reservations = as({ cpus: number, memory: bytes, devices: same, generic_resources: same })
const update = as({
  parallelism: number,
  delay: duration,
  monitor: duration,
  max_failure_ratio: number,
  failure_action: text,
  order: text,
})

const deploy: Form = (tree, path, around) => {
  const found = as({
    mode: text,
    replicas: number,
    labels,
    endpoint_mode: text,
    update_config: update,
    rollback_config: update,
    resources: as({ limits, reservations }),
    restart_policy: as({
      condition: text,
      delay: duration,
      max_attempts: number,
      window: duration,
    }),
    placement: as({ constraints: texts, preferences: same, max_replicas_per_node: number }),
  })(tree, path, around)
  return isBranch(found) ? { resources: {}, placement: {}, ...found } : found
}

const build: Form = (tree, path, around) => {
  const found = as({
    context: (context) => contextFrom(textOf(context) || '.', around.resolve),
    dockerfile: text,
    dockerfile_inline: text,
    target: text,
    network: text,
    isolation: text,
    args: buildArgs,
    additional_contexts: (contexts) => nonEmpty(pairs(contexts)),
    labels,
    cache_from: texts,
    cache_to: texts,
    extra_hosts: hosts,
    tags: texts,
    platforms: texts,
    no_cache: yes,
    pull: yes,
    privileged: yes,
    shm_size: bytes,
    ssh: same,
    secrets: files(''),
    ulimits: same,
    entitlements: texts,
  })(asBuild(tree), path, around)
  if (!isBranch(found)) return found
  const isInline = found['dockerfile_inline'] !== undefined
  return {
    context: around.resolve('.'),
    ...(!isInline && { dockerfile: 'Dockerfile' }),
    ...found,
  }
}

const dependencies: Form = (tree) => {
  const all = entriesOf(asBranch(tree, STARTED)).map(([name, how]) => {
    return [name, { ...STARTED, ...(isBranch(how) ? how : {}) }] as const
  })
  return all.length > 0 ? Object.fromEntries(all) : undefined
}

/** `/dev/a:/dev/b:rw` as a map. */
const device: Form = (tree) => {
  if (isBranch(tree)) return tree
  const [source = '', target = source, permissions = 'rwm'] = textOf(tree).split(':')
  return { source, target, permissions }
}

/** Those without a value have it from the environment, or are none. */
const buildArgs: Form = (tree, _path, { lookup }) =>
  nonEmpty(
    Object.fromEntries(
      Object.entries(pairs(tree)).flatMap(([name, value]) => {
        const found = value ?? lookup(name)
        return found === undefined ? [] : [[name, found]]
      }),
    ),
  )

const nonEmpty = (tree: Record<string, string | null>): Tree | undefined =>
  Object.keys(tree).length > 0 ? tree : undefined

/** `name=address`, in the order of their letters. */
const hosts: Form = (tree) => {
  const all = isBranch(tree)
    ? entriesOf(tree).flatMap(([name, ip]) => itemsOf(ip).map((one) => `${name}=${textOf(one)}`))
    : itemsOf(tree).map((one) => textOf(one).replace(/^([^:=]+)[:=]\[?(.*?)\]?$/, '$1=$2'))
  return all.length > 0 ? [...new Set(all)].sort() : undefined
}

/** The keys of a service, each with the form that Compose gives it. */
export const SERVICE: Record<string, Form> = {
  'x-serfnode': same,
  annotations: labels,
  attach: flag,
  blkio_config: same,
  build,
  cap_add: texts,
  cap_drop: texts,
  cgroup: text,
  cgroup_parent: text,
  command: words,
  configs: files(''),
  container_name: text,
  cpu_count: number,
  cpu_percent: number,
  cpu_period: number,
  cpu_quota: number,
  cpu_rt_period: number,
  cpu_rt_runtime: number,
  cpu_shares: number,
  cpus: number,
  cpuset: text,
  credential_spec: same,
  deploy,
  develop: same,
  depends_on: dependencies,

  device_cgroup_rules: texts,
  devices: each(device),
  dns: texts,
  dns_opt: texts,
  dns_search: texts,
  domainname: text,
  entrypoint: words,
  expose: texts,
  external_links: texts,
  environment: (tree) => nonEmpty(pairs(tree)),
  env_file: same,
  extra_hosts: hosts,
  group_add: texts,
  healthcheck,
  hostname: text,
  image: text,
  init: flag,
  ipc: text,
  isolation: text,
  labels,
  links: texts,
  logging: as({ driver: text, options: labels }),
  mac_address: text,
  mem_limit: bytes,
  mem_reservation: bytes,
  mem_swappiness: bytes,
  memswap_limit: bytes,
  network_mode: text,
  networks: (tree) => nonEmptyTree(asBranch(tree, null)),
  oom_kill_disable: yes,
  oom_score_adj: number,
  pid: text,
  pids_limit: number,
  platform: text,
  ports,
  privileged: yes,
  profiles: texts,
  pull_policy: text,

  read_only: yes,
  restart: text,
  runtime: text,
  scale: number,
  secrets: files('/run/secrets/'),
  security_opt: texts,
  shm_size: bytes,
  stdin_open: yes,
  stop_grace_period: duration,
  stop_signal: text,
  storage_opt: labels,
  sysctls: labels,
  tmpfs: texts,
  tty: yes,
  ulimits: same,
  user: text,
  userns_mode: text,
  uts: text,
  volumes,
  volumes_from: texts,
  volume_driver: text,
  working_dir: text,
}

const nonEmptyTree = (tree: Tree): Tree | undefined =>
  entriesOf(tree).length > 0 ? tree : undefined
