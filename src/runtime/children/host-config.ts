import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import type { ChildSettings, HealthCheck, HostConfigSettings } from '../../spec/types.ts'
import type { ParentNode } from '../observed-container.ts'

/** Of what a child writes, so much is kept at most, three files of it. */
const LOG_FILE = '10m'
const LOG_FILES = '3'

/** What the engine is told of a child's place on the host, without its mounts. */
export const toHostConfig = (child: ChildSettings, own: ParentNode): HostConfig => ({
  NetworkMode: `container:${own.containerId}`,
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
  ...devices(child),
  ...logConfig(child, own),
})

/** With NET_RAW a child could read the node's loopback, and so the RPC key. */
const capDrop = ({ privileged, cap_add, cap_drop }: ChildSettings): string[] => {
  const has = (list: string[]) =>
    list.some((name) => /^(CAP_)?(NET_RAW|ALL)$/.test(name.toUpperCase()))
  return privileged || has(cap_add) || has(cap_drop) ? cap_drop : [...cap_drop, 'NET_RAW']
}

const devices = ({
  devices = [],
  gpus = [],
}: HostConfigSettings): Pick<HostConfig, 'Devices' | 'DeviceRequests'> => {
  const isCdi = ({ source }: { source: string }) => !source.startsWith('/')
  const plain = devices.filter((one) => !isCdi(one))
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
    ...(plain.length > 0 && {
      Devices: plain.map(({ source, target = source, permissions = 'rwm' }) => ({
        PathOnHost: source,
        PathInContainer: target,
        CgroupPermissions: permissions,
      })),
    }),
    ...(requests.length > 0 && { DeviceRequests: requests }),
  }
}

/**
 * Without `logging` the child is logged as the engine does it, but no file grows for ever. The engine shows
 * what its usual driver and options are by those of the node.
 */
const logConfig = (
  { logging }: HostConfigSettings,
  { inspect }: ParentNode,
): Pick<HostConfig, 'LogConfig'> => {
  const { Type = '', Config } = inspect.HostConfig.LogConfig ?? {}
  const { driver, options } = logging ?? {}
  if ((driver ?? Type) !== 'json-file') {
    return logging ? { LogConfig: { Type: driver ?? '', Config: options ?? {} } } : {}
  }
  const { 'max-size': size = LOG_FILE, 'max-file': files = LOG_FILES } = Config ?? {}
  const usual = { 'max-size': size, 'max-file': files }
  return { LogConfig: { Type: 'json-file', Config: { ...usual, ...options } } }
}

/** In the engine's words; undefined: the image's own check stays as it is. */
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
