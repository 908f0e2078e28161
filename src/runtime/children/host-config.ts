import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import type { ChildSettings, HealthCheck, HostConfigSettings } from '../../spec/types.ts'
import type { ParentNode } from './parent-node.ts'

/** The default limits of a child's `json-file` log. */
const MAX_LOG_SIZE = '10m'
const MAX_LOG_FILES = '3'

/** The HostConfig of a child, without its mounts. */
export const toHostConfig = (child: ChildSettings, node: ParentNode): HostConfig => ({
  NetworkMode: `container:${node.containerId}`,
  RestartPolicy: { Name: 'no' },
  Privileged: child.privileged,
  CapAdd: child.cap_add,
  CapDrop: capDrop(child),
  ReadonlyRootfs: child.read_only,
  Tmpfs: child.tmpfs,
  ...(child.init && { Init: true }),
  ...(child.mem_limit !== undefined && { Memory: child.mem_limit }),
  ...(child.cpus !== undefined && { NanoCpus: Math.round(child.cpus * 1e9) }),
  ...(child.shm_size !== undefined && { ShmSize: child.shm_size }),
  ...(child.ulimits && {
    Ulimits: child.ulimits.map(({ name, soft, hard }) => ({ Name: name, Soft: soft, Hard: hard })),
  }),
  ...(child.sysctls && { Sysctls: child.sysctls }),
  ...(child.group_add && { GroupAdd: child.group_add }),
  ...(child.security_opt && { SecurityOpt: child.security_opt }),
  ...toDeviceConfig(child),
  ...toLogConfig(child, node),
})

/** With NET_RAW a child could capture the node's loopback traffic, which contains the RPC key. */
const capDrop = ({ privileged, cap_add, cap_drop }: ChildSettings): string[] => {
  const coversNetRaw = (list: string[]) =>
    list.some((name) => /^(CAP_)?(NET_RAW|ALL)$/.test(name.toUpperCase()))
  return privileged || coversNetRaw(cap_add) || coversNetRaw(cap_drop)
    ? cap_drop
    : [...cap_drop, 'NET_RAW']
}

const toDeviceConfig = ({
  devices = [],
  gpus = [],
}: HostConfigSettings): Pick<HostConfig, 'Devices' | 'DeviceRequests'> => {
  const isCdi = ({ source }: { source: string }) => !source.startsWith('/')
  const paths = devices.filter((device) => !isCdi(device))
  const requests = [
    ...gpus.map(({ driver = '', count, device_ids = [], capabilities = [], options = {} }) => ({
      Driver: driver,
      Count: count ?? (device_ids.length > 0 ? 0 : -1),
      DeviceIDs: device_ids,
      Capabilities: [[...new Set(['gpu', ...capabilities])]],
      Options: options,
    })),
    ...devices.filter(isCdi).map(({ source }) => ({ Driver: 'cdi', DeviceIDs: [source] })),
  ]
  return {
    ...(paths.length > 0 && {
      Devices: paths.map(({ source, target = source, permissions = 'rwm' }) => ({
        PathOnHost: source,
        PathInContainer: target,
        CgroupPermissions: permissions,
      })),
    }),
    ...(requests.length > 0 && { DeviceRequests: requests }),
  }
}

/**
 * Without `logging`, a child uses the engine's default driver, but its log files are bounded. The
 * node's own LogConfig reveals the engine's default driver and options.
 */
const toLogConfig = (
  { logging }: HostConfigSettings,
  { inspect }: ParentNode,
): Pick<HostConfig, 'LogConfig'> => {
  const { Type = '', Config } = inspect.HostConfig.LogConfig ?? {}
  const { driver, options } = logging ?? {}
  if ((driver ?? Type) !== 'json-file') {
    return logging ? { LogConfig: { Type: driver ?? '', Config: options ?? {} } } : {}
  }
  const { 'max-size': size = MAX_LOG_SIZE, 'max-file': files = MAX_LOG_FILES } = Config ?? {}
  const limits = { 'max-size': size, 'max-file': files }
  return { LogConfig: { Type: 'json-file', Config: { ...limits, ...options } } }
}

/** Undefined keeps the image's own health check. */
export const toHealthcheck = (check: HealthCheck | undefined): ContainerConfig['Healthcheck'] => {
  if (check === undefined) return undefined
  const { test, retries, interval, timeout, start_period, start_interval } = check
  return {
    ...(test && { Test: test }),
    ...(retries !== undefined && { Retries: retries }),
    ...(interval !== undefined && { Interval: nanoseconds(interval) }),
    ...(timeout !== undefined && { Timeout: nanoseconds(timeout) }),
    ...(start_period !== undefined && { StartPeriod: nanoseconds(start_period) }),
    ...(start_interval !== undefined && { StartInterval: nanoseconds(start_interval) }),
  }
}

const nanoseconds = (ms: number): number => ms * 1_000_000
