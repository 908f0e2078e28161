import type { ContainerConfig, HostConfig } from '../docker/container-types.ts'
import { type Branch, entriesOf, isBranch, itemsOf, type Tree, textOf } from './tree.ts'
import { readDuration } from './units.ts'

/** A part of what the engine is asked for. */
type Part = { config?: Partial<ContainerConfig>; host?: HostConfig }

/**
 * What becomes of a key of a service. `works`: as with Compose; `otherwise`: `note` says how; `refused`: `note`
 * says what to do instead; `nothing`: it changes nothing here, and `note` says why.
 */
export type Key = {
  key: string
  is: 'works' | 'otherwise' | 'refused' | 'nothing'
  note?: string
  /** Only some values are refused. */
  refuses?: (value: Tree) => boolean
  put?: (value: Tree, service: Branch) => Part
}

export const numberOf = (tree: Tree | undefined): number => Number(textOf(tree))
export const textsOf = (tree: Tree | undefined): string[] => itemsOf(tree).map(textOf)
export const nsOf = (tree: Tree | undefined): number => readDuration(textOf(tree)) ?? 0
export const secondsOf = (tree: Tree | undefined): number => Math.ceil(nsOf(tree) / 1e9)
const mapOf = (tree: Tree | undefined): Record<string, string> =>
  Object.fromEntries(entriesOf(tree).map(([name, value]) => [name, textOf(value)]))

type Read = (tree: Tree) => unknown
const yes: Read = (tree) => tree === true || textOf(tree) === 'true'

const host = (name: keyof HostConfig, read: Read): NonNullable<Key['put']> => {
  return (value) => ({ host: { [name]: read(value) } })
}
const config = (name: keyof ContainerConfig, read: Read): Key['put'] => {
  return (value) => ({ config: { [name]: read(value) } })
}

/** Of a command line, `null` is what the image says, and nothing in it takes that away. */
const words = (name: 'Cmd' | 'Entrypoint'): Key['put'] => {
  return (value) => {
    if (value === null) return {}
    const found = textsOf(value)
    return { config: { [name]: found.length === 0 ? [''] : found } }
  }
}

const health = (value: Tree): Part => {
  if (!isBranch(value)) return {}
  const { test, interval, timeout, retries, start_period, start_interval, disable } = value
  if (disable === true) return { config: { Healthcheck: { Test: ['NONE'] } } }
  return {
    config: {
      Healthcheck: {
        ...(test !== undefined && { Test: textsOf(test) }),
        ...(interval !== undefined && { Interval: nsOf(interval) }),
        ...(timeout !== undefined && { Timeout: nsOf(timeout) }),
        ...(retries !== undefined && { Retries: numberOf(retries) }),
        ...(start_period !== undefined && { StartPeriod: nsOf(start_period) }),
        ...(start_interval !== undefined && { StartInterval: nsOf(start_interval) }),
      },
    },
  }
}

const ulimits = (value: Tree): Part => ({
  host: {
    Ulimits: entriesOf(value).map(([Name, limit]) => {
      const { soft, hard } = isBranch(limit) ? limit : { soft: limit, hard: limit }
      return { Name, Soft: numberOf(soft), Hard: numberOf(hard) }
    }),
  },
})

const devices = (value: Tree): Part => {
  const all = itemsOf(value).filter(isBranch)
  const isPath = ({ source }: Branch): boolean => textOf(source).startsWith('/')
  const others = all.filter((one) => !isPath(one)).map(({ source }) => textOf(source))
  return {
    host: {
      Devices: all.filter(isPath).map(({ source, target, permissions }) => ({
        PathOnHost: textOf(source),
        PathInContainer: textOf(target) || textOf(source),
        CgroupPermissions: textOf(permissions) || 'rwm',
      })),
      ...(others.length > 0 && { DeviceRequests: [{ Driver: 'cdi', DeviceIDs: others }] }),
    },
  }
}

const gpus = (value: Tree): Part => ({
  host: {
    DeviceRequests: itemsOf(value)
      .filter(isBranch)
      .map(({ driver, count, device_ids, capabilities, options }) => {
        const ids = textsOf(device_ids)
        const all = textOf(count) === 'all' || (count === undefined && ids.length === 0)
        return {
          Driver: textOf(driver),
          Count: all ? -1 : numberOf(count ?? 0),
          DeviceIDs: ids,
          Capabilities: [[...new Set(['gpu', ...textsOf(capabilities)])]],
          Options: mapOf(options),
        }
      }),
  },
})

const expose = (value: Tree): Part => {
  const ports = textsOf(value).flatMap((one) => {
    const [, from = '', to = from, protocol = 'tcp'] =
      /^(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(one) ?? []
    const [first, last] = [Number(from), Number(to)]
    return Array.from({ length: last - first + 1 }, (_, at) => `${first + at}/${protocol}`)
  })
  return { config: { ExposedPorts: Object.fromEntries(ports.map((port) => [port, {}])) } }
}

const environment = (value: Tree): Part => ({
  // A variable without a value, here and where Compose runs, is none.
  config: {
    Env: entriesOf(value).flatMap(([name, text]) =>
      text === null ? [] : `${name}=${textOf(text)}`,
    ),
  },
})

const tmpfs = (value: Tree): Part => ({
  host: {
    Tmpfs: Object.fromEntries(
      textsOf(value).map((one) => {
        const at = one.indexOf(':')
        return at < 0 ? [one, ''] : [one.slice(0, at), one.slice(at + 1)]
      }),
    ),
  },
})

/** With any other mode, such as `bridge`, the service joins the network that services share. */
const networkMode = (value: Tree): Part =>
  value === 'host' || value === 'none' ? { host: { NetworkMode: value } } : {}

const isOfAnother = (value: Tree): boolean => /^(service|container):/.test(textOf(value))
const works = (key: string, put?: Key['put']): Key => ({ key, is: 'works', ...(put && { put }) })
const nothing = (key: string, note: string): Key => ({ key, is: 'nothing', note })
const refused = (key: string, note: string, refuses?: Key['refuses']): Key => {
  return { key, is: 'refused', note, ...(refuses && { refuses }) }
}
/** A namespace mode is passed on, unless it would join the namespace of another container. */
const namespace = (key: string, note: string, put: NonNullable<Key['put']>): Key => ({
  ...refused(key, note, isOfAnother),
  put,
})
const otherwise = (key: string, note: string, put?: Key['put']): Key => {
  return { key, is: 'otherwise', note, ...(put && { put }) }
}

/** Every key that a service may have in a Compose file, in the order of the alphabet. */
export const KEYS: readonly Key[] = [
  works('annotations', host('Annotations', mapOf)),
  nothing('attach', '`up` never shows logs; see `serfnode logs`'),
  refused('blkio_config', 'leave it out, or limit the disk on the host'),
  works('build'),
  works('cap_add', host('CapAdd', textsOf)),
  works('cap_drop', host('CapDrop', textsOf)),
  works('cgroup', host('CgroupnsMode', textOf)),
  works('cgroup_parent', host('CgroupParent', textOf)),
  works('command', words('Cmd')),
  otherwise('configs', 'are copied in before each start; those with `external` are refused'),
  otherwise('container_name', 'only with one replica'),
  works('cpu_count', host('CpuCount', numberOf)),
  works('cpu_percent', host('CpuPercent', numberOf)),
  works('cpu_period', host('CpuPeriod', numberOf)),
  works('cpu_quota', host('CpuQuota', numberOf)),
  works('cpu_rt_period', host('CpuRealtimePeriod', numberOf)),
  works('cpu_rt_runtime', host('CpuRealtimeRuntime', numberOf)),
  works('cpu_shares', host('CpuShares', numberOf)),
  works(
    'cpus',
    host('NanoCpus', (tree) => Math.round(numberOf(tree) * 1e9)),
  ),
  works('cpuset', host('CpusetCpus', textOf)),
  refused('credential_spec', 'it is for Windows'),
  otherwise('depends_on', 'decides when a service starts first; `restart` in it does nothing'),
  nothing('deploy.endpoint_mode', 'each service has one address, and all replicas share it'),
  nothing('deploy.labels', 'a service is not a Docker object here; use `labels`'),
  refused(
    'deploy.mode',
    'use `replicated` or `global`; a job is a service with `restart: "no"`',
    (value) => !['replicated', 'global'].includes(textOf(value)),
  ),
  otherwise('deploy.placement.constraints', 'every host satisfies any `node.role` constraint'),
  works('deploy.placement.max_replicas_per_node'),
  refused('deploy.placement.preferences', 'leave it out: replicas are spread over the hosts'),
  works('deploy.replicas'),
  works(
    'deploy.resources.limits.cpus',
    host('NanoCpus', (tree) => Math.round(numberOf(tree) * 1e9)),
  ),
  works('deploy.resources.limits.memory', host('Memory', numberOf)),
  works('deploy.resources.limits.pids', host('PidsLimit', numberOf)),
  works('deploy.resources.reservations.cpus'),
  works('deploy.resources.reservations.devices', gpus),
  works('deploy.resources.reservations.memory', host('MemoryReservation', numberOf)),
  otherwise('deploy.restart_policy', '`condition` and `max_attempts`; Serfnode chooses the delays'),
  nothing('deploy.rollback_config', 'a rollback works like an update'),
  otherwise(
    'deploy.update_config',
    '`order: stop-first`; replicas are always updated one after the other, and a failed update is rolled back',
  ),
  nothing('develop', 'it is for `docker compose watch`'),
  works('device_cgroup_rules', host('DeviceCgroupRules', textsOf)),
  works('devices', devices),
  refused(
    'dns',
    'set the DNS servers on the host; services resolve cluster names through Serfnode',
  ),
  works('dns_opt', host('DnsOptions', textsOf)),
  works('dns_search', host('DnsSearch', textsOf)),
  works('domainname', config('Domainname', textOf)),
  works('entrypoint', words('Entrypoint')),
  works('env_file'),
  works('environment', environment),
  works('expose', expose),
  works('extends'),
  refused('external_links', 'call the other service by its name, such as `db.shop.serf`'),
  works(
    'extra_hosts',
    host('ExtraHosts', (tree) => textsOf(tree).map((one) => one.replace('=', ':'))),
  ),
  works('gpus', gpus),
  works('group_add', host('GroupAdd', textsOf)),
  works('healthcheck', health),
  works('hostname', config('Hostname', textOf)),
  works('image'),
  works('init', host('Init', yes)),
  namespace('ipc', 'run both programs in one container', host('IpcMode', textOf)),
  refused('isolation', 'it is for Windows', (value) => textOf(value) !== 'default'),
  works('labels', config('Labels', mapOf)),
  otherwise('links', 'are more names for the other service, for the whole project'),
  works('logging', (value) => {
    const { driver, options } = isBranch(value) ? value : {}
    return { host: { LogConfig: { Type: textOf(driver), Config: mapOf(options) } } }
  }),
  works('mac_address', config('MacAddress', textOf)),
  works('mem_limit', host('Memory', numberOf)),
  works('mem_reservation', host('MemoryReservation', numberOf)),
  works('mem_swappiness', host('MemorySwappiness', numberOf)),
  works('memswap_limit', host('MemorySwap', numberOf)),
  namespace(
    'network_mode',
    'use `host` or `none`, or leave it out and call the other service by its name',
    networkMode,
  ),
  otherwise(
    'networks',
    'all services are on one network, and on those with `external: true`; `aliases` are more names; addresses and the like do nothing',
  ),
  works('oom_kill_disable', host('OomKillDisable', yes)),
  works('oom_score_adj', host('OomScoreAdj', numberOf)),
  namespace('pid', 'run both programs in one container', host('PidMode', textOf)),
  works('pids_limit', host('PidsLimit', numberOf)),
  works('platform'),
  otherwise('ports', 'lead to all replicas together; UDP ports to one'),
  works('privileged', host('Privileged', yes)),
  works('profiles'),
  works('pull_policy'),
  works('read_only', host('ReadonlyRootfs', yes)),
  otherwise(
    'restart',
    'if it is not set, a service is restarted when it fails, but not when it exits with code 0',
  ),
  works('runtime', host('Runtime', textOf)),
  works('scale'),
  otherwise('secrets', 'are copied in before each start; those with `external` are refused'),
  works('security_opt', host('SecurityOpt', textsOf)),
  works('shm_size', host('ShmSize', numberOf)),
  works('stdin_open', config('OpenStdin', yes)),
  works('stop_grace_period', config('StopTimeout', secondsOf)),
  works('stop_signal', config('StopSignal', textOf)),
  works('storage_opt', host('StorageOpt', mapOf)),
  works('sysctls', host('Sysctls', mapOf)),
  works('tmpfs', tmpfs),
  works('tty', config('Tty', yes)),
  works('ulimits', ulimits),
  works('user', config('User', textOf)),
  works('userns_mode', host('UsernsMode', textOf)),
  works('uts', host('UTSMode', textOf)),
  refused('volume_driver', 'give the volume its `driver` below `volumes`'),
  works('volumes'),
  otherwise('volumes_from', 'from the first replica'),
  works('working_dir', config('WorkingDir', textOf)),
]
