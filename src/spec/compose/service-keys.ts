import { asNumber, asString, asStringMap, asStrings, type ComposeValue } from './compose-value.ts'
import {
  asBoolean,
  asExtraHosts,
  asNanoCpus,
  asSeconds,
  commandField,
  configField,
  hostField,
  type KeyConverter,
  toDevices,
  toEnv,
  toExposedPorts,
  toGpuRequests,
  toHealthcheck,
  toLogConfig,
  toNetworkMode,
  toTmpfs,
  toUlimits,
} from './container-config.ts'

/** How Serfnode treats one key of a Compose file. */
export type ComposeKey = {
  key: string
  support: 'supported' | 'partial' | 'rejected' | 'ignored'
  /** How a partial key differs, what to use instead of a rejected one, or why one is ignored. */
  note?: string
  /** If present, only the values that match are rejected. */
  rejects?: (value: ComposeValue) => boolean
  /** Absent if the key is handled elsewhere or does not affect the container. */
  convert?: KeyConverter
}

const supported = (key: string, convert?: KeyConverter): ComposeKey => ({
  key,
  support: 'supported',
  ...(convert && { convert }),
})

const partial = (key: string, note: string): ComposeKey => ({ key, support: 'partial', note })

const ignored = (key: string, note: string): ComposeKey => ({ key, support: 'ignored', note })

const rejected = (key: string, note: string, rejects?: ComposeKey['rejects']): ComposeKey => ({
  key,
  support: 'rejected',
  note,
  ...(rejects && { rejects }),
})

/** A namespace mode is passed on, unless it would join the namespace of another container. */
const namespaceMode = (key: string, note: string, convert: KeyConverter): ComposeKey => ({
  ...rejected(key, note, (value) => /^(service|container):/.test(asString(value))),
  convert,
})

/**
 * Every key of a Compose service, in alphabetical order. The conversion to a container, the check
 * for unsupported keys and docs/reference/compose-keys.md derive from this table.
 */
export const SERVICE_KEYS: readonly ComposeKey[] = [
  supported('annotations', hostField('Annotations', asStringMap)),
  ignored('attach', '`serfnode up` never shows logs; use `serfnode logs`'),
  rejected('blkio_config', 'remove it, or limit disk I/O on the host'),
  supported('build'),
  supported('cap_add', hostField('CapAdd', asStrings)),
  supported('cap_drop', hostField('CapDrop', asStrings)),
  supported('cgroup', hostField('CgroupnsMode', asString)),
  supported('cgroup_parent', hostField('CgroupParent', asString)),
  supported('command', commandField('Cmd')),
  partial('configs', 'copied into the container before each start; `external` ones are rejected'),
  partial('container_name', 'only for a service with one replica'),
  supported('cpu_count', hostField('CpuCount', asNumber)),
  supported('cpu_percent', hostField('CpuPercent', asNumber)),
  supported('cpu_period', hostField('CpuPeriod', asNumber)),
  supported('cpu_quota', hostField('CpuQuota', asNumber)),
  supported('cpu_rt_period', hostField('CpuRealtimePeriod', asNumber)),
  supported('cpu_rt_runtime', hostField('CpuRealtimeRuntime', asNumber)),
  supported('cpu_shares', hostField('CpuShares', asNumber)),
  supported('cpus', hostField('NanoCpus', asNanoCpus)),
  supported('cpuset', hostField('CpusetCpus', asString)),
  rejected('credential_spec', 'it applies only to Windows containers'),
  partial(
    'depends_on',
    'delays only the first start of a service; its `restart` option is ignored',
  ),
  ignored('deploy.endpoint_mode', 'each service has one address, and all replicas share it'),
  ignored('deploy.labels', 'a service is not a Docker object here; use `labels`'),
  rejected(
    'deploy.mode',
    'use `replicated` or `global`; a job is a service with `restart: "no"`',
    (value) => !['replicated', 'global'].includes(asString(value)),
  ),
  partial('deploy.placement.constraints', 'every host satisfies any `node.role` constraint'),
  supported('deploy.placement.max_replicas_per_node'),
  rejected('deploy.placement.preferences', 'remove it: replicas are always spread over the hosts'),
  supported('deploy.replicas'),
  supported('deploy.resources.limits.cpus', hostField('NanoCpus', asNanoCpus)),
  supported('deploy.resources.limits.memory', hostField('Memory', asNumber)),
  supported('deploy.resources.limits.pids', hostField('PidsLimit', asNumber)),
  supported('deploy.resources.reservations.cpus'),
  supported('deploy.resources.reservations.devices', toGpuRequests),
  supported('deploy.resources.reservations.memory', hostField('MemoryReservation', asNumber)),
  partial(
    'deploy.restart_policy',
    'only `condition` and `max_attempts`; Serfnode chooses the delays',
  ),
  ignored('deploy.rollback_config', 'a rollback works like an update'),
  partial(
    'deploy.update_config',
    'only `order`; replicas are always updated one at a time, and a failed update is rolled back',
  ),
  ignored('develop', 'only `docker compose watch` uses it'),
  supported('device_cgroup_rules', hostField('DeviceCgroupRules', asStrings)),
  supported('devices', toDevices),
  rejected(
    'dns',
    'set the DNS servers on the host; services resolve cluster names through Serfnode',
  ),
  supported('dns_opt', hostField('DnsOptions', asStrings)),
  supported('dns_search', hostField('DnsSearch', asStrings)),
  supported('domainname', configField('Domainname', asString)),
  supported('entrypoint', commandField('Entrypoint')),
  supported('env_file'),
  supported('environment', toEnv),
  supported('expose', toExposedPorts),
  supported('extends'),
  rejected('external_links', 'connect to the other service by name, such as `db.shop.serf`'),
  supported('extra_hosts', hostField('ExtraHosts', asExtraHosts)),
  supported('gpus', toGpuRequests),
  supported('group_add', hostField('GroupAdd', asStrings)),
  supported('healthcheck', toHealthcheck),
  supported('hostname', configField('Hostname', asString)),
  supported('image'),
  supported('init', hostField('Init', asBoolean)),
  namespaceMode(
    'ipc',
    'use `host`, or run both programs in one container',
    hostField('IpcMode', asString),
  ),
  rejected(
    'isolation',
    'it applies only to Windows containers',
    (value) => asString(value) !== 'default',
  ),
  supported('labels', configField('Labels', asStringMap)),
  partial('links', 'an alias becomes a name of the linked service for the whole project'),
  supported('logging', toLogConfig),
  supported('mac_address', configField('MacAddress', asString)),
  supported('mem_limit', hostField('Memory', asNumber)),
  supported('mem_reservation', hostField('MemoryReservation', asNumber)),
  supported('mem_swappiness', hostField('MemorySwappiness', asNumber)),
  supported('memswap_limit', hostField('MemorySwap', asNumber)),
  namespaceMode(
    'network_mode',
    'use `host` or `none`, or remove it and connect to the other service by name',
    toNetworkMode,
  ),
  partial(
    'networks',
    'all services share one network, and also join those with `external: true`; `aliases` work; fixed addresses and other options are ignored',
  ),
  supported('oom_kill_disable', hostField('OomKillDisable', asBoolean)),
  supported('oom_score_adj', hostField('OomScoreAdj', asNumber)),
  namespaceMode(
    'pid',
    'use `host`, or run both programs in one container',
    hostField('PidMode', asString),
  ),
  supported('pids_limit', hostField('PidsLimit', asNumber)),
  supported('platform'),
  partial(
    'ports',
    'TCP ports are balanced over all replicas; a UDP port needs a service with one replica',
  ),
  supported('privileged', hostField('Privileged', asBoolean)),
  supported('profiles'),
  supported('pull_policy'),
  supported('read_only', hostField('ReadonlyRootfs', asBoolean)),
  partial(
    'restart',
    'the default is `on-failure`: a service is restarted when it fails, but not when it exits with code 0',
  ),
  supported('runtime', hostField('Runtime', asString)),
  supported('scale'),
  partial('secrets', 'copied into the container before each start; `external` ones are rejected'),
  supported('security_opt', hostField('SecurityOpt', asStrings)),
  supported('shm_size', hostField('ShmSize', asNumber)),
  supported('stdin_open', configField('OpenStdin', asBoolean)),
  supported('stop_grace_period', configField('StopTimeout', asSeconds)),
  supported('stop_signal', configField('StopSignal', asString)),
  supported('storage_opt', hostField('StorageOpt', asStringMap)),
  supported('sysctls', hostField('Sysctls', asStringMap)),
  supported('tmpfs', toTmpfs),
  supported('tty', configField('Tty', asBoolean)),
  supported('ulimits', toUlimits),
  supported('user', configField('User', asString)),
  supported('userns_mode', hostField('UsernsMode', asString)),
  supported('uts', hostField('UTSMode', asString)),
  rejected('volume_driver', 'set `driver` in the top-level `volumes`'),
  supported('volumes'),
  partial('volumes_from', 'mounts the volumes of the first replica'),
  supported('working_dir', configField('WorkingDir', asString)),
]
