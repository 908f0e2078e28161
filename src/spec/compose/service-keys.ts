import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isMapping,
} from './compose-value.ts'
import { parseDurationNs } from './units.ts'

/** A part of what the engine is asked for. */
type Part = { config?: Partial<ContainerConfig>; host?: HostConfig }

/**
 * What becomes of a key of a service. `works`: as with Compose; `otherwise`: `note` says how; `refused`: `note`
 * says what to do instead; `nothing`: it changes nothing here, and `note` says why.
 */
export type ComposeKey = {
  key: string
  is: 'works' | 'otherwise' | 'refused' | 'nothing'
  note?: string
  /** Only some values are refused. */
  refuses?: (value: ComposeValue) => boolean
  put?: (value: ComposeValue, service: ComposeMapping) => Part
}

export const asNumber = (tree: ComposeValue | undefined): number => Number(asString(tree))
export const asStrings = (tree: ComposeValue | undefined): string[] => asList(tree).map(asString)
export const asNanoseconds = (tree: ComposeValue | undefined): number =>
  parseDurationNs(asString(tree)) ?? 0
export const asSeconds = (tree: ComposeValue | undefined): number =>
  Math.ceil(asNanoseconds(tree) / 1e9)
const mapOf = (tree: ComposeValue | undefined): Record<string, string> =>
  Object.fromEntries(asEntries(tree).map(([name, value]) => [name, asString(value)]))

type Read = (tree: ComposeValue) => unknown
const yes: Read = (tree) => tree === true || asString(tree) === 'true'

const host = (name: keyof HostConfig, read: Read): NonNullable<ComposeKey['put']> => {
  return (value) => ({ host: { [name]: read(value) } })
}
const config = (name: keyof ContainerConfig, read: Read): ComposeKey['put'] => {
  return (value) => ({ config: { [name]: read(value) } })
}

/** Of a command line, `null` is what the image says, and nothing in it takes that away. */
const words = (name: 'Cmd' | 'Entrypoint'): ComposeKey['put'] => {
  return (value) => {
    if (value === null) return {}
    const found = asStrings(value)
    return { config: { [name]: found.length === 0 ? [''] : found } }
  }
}

const health = (value: ComposeValue): Part => {
  if (!isMapping(value)) return {}
  const { test, interval, timeout, retries, start_period, start_interval, disable } = value
  if (disable === true) return { config: { Healthcheck: { Test: ['NONE'] } } }
  return {
    config: {
      Healthcheck: {
        ...(test !== undefined && { Test: asStrings(test) }),
        ...(interval !== undefined && { Interval: asNanoseconds(interval) }),
        ...(timeout !== undefined && { Timeout: asNanoseconds(timeout) }),
        ...(retries !== undefined && { Retries: asNumber(retries) }),
        ...(start_period !== undefined && { StartPeriod: asNanoseconds(start_period) }),
        ...(start_interval !== undefined && { StartInterval: asNanoseconds(start_interval) }),
      },
    },
  }
}

const ulimits = (value: ComposeValue): Part => ({
  host: {
    Ulimits: asEntries(value).map(([Name, limit]) => {
      const { soft, hard } = isMapping(limit) ? limit : { soft: limit, hard: limit }
      return { Name, Soft: asNumber(soft), Hard: asNumber(hard) }
    }),
  },
})

const devices = (value: ComposeValue): Part => {
  const all = asList(value).filter(isMapping)
  const isPath = ({ source }: ComposeMapping): boolean => asString(source).startsWith('/')
  const others = all.filter((one) => !isPath(one)).map(({ source }) => asString(source))
  return {
    host: {
      Devices: all.filter(isPath).map(({ source, target, permissions }) => ({
        PathOnHost: asString(source),
        PathInContainer: asString(target) || asString(source),
        CgroupPermissions: asString(permissions) || 'rwm',
      })),
      ...(others.length > 0 && { DeviceRequests: [{ Driver: 'cdi', DeviceIDs: others }] }),
    },
  }
}

const gpus = (value: ComposeValue): Part => ({
  host: {
    DeviceRequests: asList(value)
      .filter(isMapping)
      .map(({ driver, count, device_ids, capabilities, options }) => {
        const ids = asStrings(device_ids)
        const all = asString(count) === 'all' || (count === undefined && ids.length === 0)
        return {
          Driver: asString(driver),
          Count: all ? -1 : asNumber(count ?? 0),
          DeviceIDs: ids,
          Capabilities: [[...new Set(['gpu', ...asStrings(capabilities)])]],
          Options: mapOf(options),
        }
      }),
  },
})

const expose = (value: ComposeValue): Part => {
  const ports = asStrings(value).flatMap((one) => {
    const [, from = '', to = from, protocol = 'tcp'] =
      /^(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(one) ?? []
    const [first, last] = [Number(from), Number(to)]
    return Array.from({ length: last - first + 1 }, (_, at) => `${first + at}/${protocol}`)
  })
  return { config: { ExposedPorts: Object.fromEntries(ports.map((port) => [port, {}])) } }
}

const environment = (value: ComposeValue): Part => ({
  // A variable without a value, here and where Compose runs, is none.
  config: {
    Env: asEntries(value).flatMap(([name, text]) =>
      text === null ? [] : `${name}=${asString(text)}`,
    ),
  },
})

const tmpfs = (value: ComposeValue): Part => ({
  host: {
    Tmpfs: Object.fromEntries(
      asStrings(value).map((one) => {
        const at = one.indexOf(':')
        return at < 0 ? [one, ''] : [one.slice(0, at), one.slice(at + 1)]
      }),
    ),
  },
})

/** With any other mode, such as `bridge`, the service joins the network that services share. */
const networkMode = (value: ComposeValue): Part =>
  value === 'host' || value === 'none' ? { host: { NetworkMode: value } } : {}

const isOfAnother = (value: ComposeValue): boolean => /^(service|container):/.test(asString(value))
const works = (key: string, put?: ComposeKey['put']): ComposeKey => ({
  key,
  is: 'works',
  ...(put && { put }),
})
const nothing = (key: string, note: string): ComposeKey => ({ key, is: 'nothing', note })
const refused = (key: string, note: string, refuses?: ComposeKey['refuses']): ComposeKey => {
  return { key, is: 'refused', note, ...(refuses && { refuses }) }
}
/** A namespace mode is passed on, unless it would join the namespace of another container. */
const namespace = (key: string, note: string, put: NonNullable<ComposeKey['put']>): ComposeKey => ({
  ...refused(key, note, isOfAnother),
  put,
})
const otherwise = (key: string, note: string, put?: ComposeKey['put']): ComposeKey => {
  return { key, is: 'otherwise', note, ...(put && { put }) }
}

/** Every key that a service may have in a Compose file, in the order of the alphabet. */
export const SERVICE_KEYS: readonly ComposeKey[] = [
  works('annotations', host('Annotations', mapOf)),
  nothing('attach', '`up` never shows logs; see `serfnode logs`'),
  refused('blkio_config', 'leave it out, or limit the disk on the host'),
  works('build'),
  works('cap_add', host('CapAdd', asStrings)),
  works('cap_drop', host('CapDrop', asStrings)),
  works('cgroup', host('CgroupnsMode', asString)),
  works('cgroup_parent', host('CgroupParent', asString)),
  works('command', words('Cmd')),
  otherwise('configs', 'are copied in before each start; those with `external` are refused'),
  otherwise('container_name', 'only with one replica'),
  works('cpu_count', host('CpuCount', asNumber)),
  works('cpu_percent', host('CpuPercent', asNumber)),
  works('cpu_period', host('CpuPeriod', asNumber)),
  works('cpu_quota', host('CpuQuota', asNumber)),
  works('cpu_rt_period', host('CpuRealtimePeriod', asNumber)),
  works('cpu_rt_runtime', host('CpuRealtimeRuntime', asNumber)),
  works('cpu_shares', host('CpuShares', asNumber)),
  works(
    'cpus',
    host('NanoCpus', (tree) => Math.round(asNumber(tree) * 1e9)),
  ),
  works('cpuset', host('CpusetCpus', asString)),
  refused('credential_spec', 'it is for Windows'),
  otherwise('depends_on', 'decides when a service starts first; `restart` in it does nothing'),
  nothing('deploy.endpoint_mode', 'each service has one address, and all replicas share it'),
  nothing('deploy.labels', 'a service is not a Docker object here; use `labels`'),
  refused(
    'deploy.mode',
    'use `replicated` or `global`; a job is a service with `restart: "no"`',
    (value) => !['replicated', 'global'].includes(asString(value)),
  ),
  otherwise('deploy.placement.constraints', 'every host satisfies any `node.role` constraint'),
  works('deploy.placement.max_replicas_per_node'),
  refused('deploy.placement.preferences', 'leave it out: replicas are spread over the hosts'),
  works('deploy.replicas'),
  works(
    'deploy.resources.limits.cpus',
    host('NanoCpus', (tree) => Math.round(asNumber(tree) * 1e9)),
  ),
  works('deploy.resources.limits.memory', host('Memory', asNumber)),
  works('deploy.resources.limits.pids', host('PidsLimit', asNumber)),
  works('deploy.resources.reservations.cpus'),
  works('deploy.resources.reservations.devices', gpus),
  works('deploy.resources.reservations.memory', host('MemoryReservation', asNumber)),
  otherwise('deploy.restart_policy', '`condition` and `max_attempts`; Serfnode chooses the delays'),
  nothing('deploy.rollback_config', 'a rollback works like an update'),
  otherwise(
    'deploy.update_config',
    '`order: stop-first`; replicas are always updated one after the other, and a failed update is rolled back',
  ),
  nothing('develop', 'it is for `docker compose watch`'),
  works('device_cgroup_rules', host('DeviceCgroupRules', asStrings)),
  works('devices', devices),
  refused(
    'dns',
    'set the DNS servers on the host; services resolve cluster names through Serfnode',
  ),
  works('dns_opt', host('DnsOptions', asStrings)),
  works('dns_search', host('DnsSearch', asStrings)),
  works('domainname', config('Domainname', asString)),
  works('entrypoint', words('Entrypoint')),
  works('env_file'),
  works('environment', environment),
  works('expose', expose),
  works('extends'),
  refused('external_links', 'call the other service by its name, such as `db.shop.serf`'),
  works(
    'extra_hosts',
    host('ExtraHosts', (tree) => asStrings(tree).map((one) => one.replace('=', ':'))),
  ),
  works('gpus', gpus),
  works('group_add', host('GroupAdd', asStrings)),
  works('healthcheck', health),
  works('hostname', config('Hostname', asString)),
  works('image'),
  works('init', host('Init', yes)),
  namespace('ipc', 'run both programs in one container', host('IpcMode', asString)),
  refused('isolation', 'it is for Windows', (value) => asString(value) !== 'default'),
  works('labels', config('Labels', mapOf)),
  otherwise('links', 'are more names for the other service, for the whole project'),
  works('logging', (value) => {
    const { driver, options } = isMapping(value) ? value : {}
    return { host: { LogConfig: { Type: asString(driver), Config: mapOf(options) } } }
  }),
  works('mac_address', config('MacAddress', asString)),
  works('mem_limit', host('Memory', asNumber)),
  works('mem_reservation', host('MemoryReservation', asNumber)),
  works('mem_swappiness', host('MemorySwappiness', asNumber)),
  works('memswap_limit', host('MemorySwap', asNumber)),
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
  works('oom_score_adj', host('OomScoreAdj', asNumber)),
  namespace('pid', 'run both programs in one container', host('PidMode', asString)),
  works('pids_limit', host('PidsLimit', asNumber)),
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
  works('runtime', host('Runtime', asString)),
  works('scale'),
  otherwise('secrets', 'are copied in before each start; those with `external` are refused'),
  works('security_opt', host('SecurityOpt', asStrings)),
  works('shm_size', host('ShmSize', asNumber)),
  works('stdin_open', config('OpenStdin', yes)),
  works('stop_grace_period', config('StopTimeout', asSeconds)),
  works('stop_signal', config('StopSignal', asString)),
  works('storage_opt', host('StorageOpt', mapOf)),
  works('sysctls', host('Sysctls', mapOf)),
  works('tmpfs', tmpfs),
  works('tty', config('Tty', yes)),
  works('ulimits', ulimits),
  works('user', config('User', asString)),
  works('userns_mode', host('UsernsMode', asString)),
  works('uts', host('UTSMode', asString)),
  refused('volume_driver', 'give the volume its `driver` below `volumes`'),
  works('volumes'),
  otherwise('volumes_from', 'from the first replica'),
  works('working_dir', config('WorkingDir', asString)),
]
