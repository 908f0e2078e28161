import type { HostConfig } from '../../drivers/docker/container-types.ts'
import type { ComposeHealthcheck, ComposeService } from '../../spec/compose/model.ts'
import { toEngineConfig } from '../../spec/keys/table.ts'
import type { ChildSettings, HealthCheck } from '../../spec/types.ts'
import type { ParentNode } from './parent-node.ts'

/** The default limits of a child's `json-file` log. */
const MAX_LOG_SIZE = '10m'
const MAX_LOG_FILES = '3'

/** What a child's keys ask of the engine, without its image, variables, labels and mounts. */
export const childEngineConfig = (
  child: ChildSettings,
  node: ParentNode,
): ReturnType<typeof toEngineConfig> => {
  const { config, host } = toEngineConfig(asService(child, node))
  return {
    config,
    host: {
      ...withSeparateDeviceRequests(host),
      NetworkMode: `container:${node.containerId}`,
      RestartPolicy: { Name: 'no' },
    },
  }
}

/** The child as the Compose service that has the same container. */
const asService = (child: ChildSettings, node: ParentNode): ComposeService => {
  // The node implements these keys itself.
  const { environment, labels, volumes, ports, expose, links, extra_hosts, dns, ...others } = child
  const { depends_on, restart, healthcheck, tmpfs, init, ...rest } = others
  const { mem_limit, shm_size, stop_grace_period, ...sameForm } = rest
  return {
    ...sameForm,
    ...(init && { init }),
    cap_drop: capDrop(child),
    logging: boundedLogging(child, node),
    healthcheck: healthcheck && toComposeHealthcheck(healthcheck),
    tmpfs: Object.entries(tmpfs).map(([path, options]) => `${path}:${options}`),
    mem_limit: mem_limit?.toString(),
    shm_size: shm_size?.toString(),
    stop_grace_period: toDuration(stop_grace_period),
  }
}

const toComposeHealthcheck = (check: HealthCheck): ComposeHealthcheck => ({
  ...check,
  interval: toDuration(check.interval),
  timeout: toDuration(check.timeout),
  start_period: toDuration(check.start_period),
  start_interval: toDuration(check.start_interval),
})

const toDuration = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : `${ms}ms`

/** With NET_RAW a child could capture the node's loopback traffic, which contains the RPC key. */
const capDrop = ({ privileged, cap_add, cap_drop }: ChildSettings): string[] => {
  const coversNetRaw = (list: string[]) =>
    list.some((name) => /^(CAP_)?(NET_RAW|ALL)$/.test(name.toUpperCase()))
  return privileged || coversNetRaw(cap_add) || coversNetRaw(cap_drop)
    ? cap_drop
    : [...cap_drop, 'NET_RAW']
}

/**
 * The hash of existing children has one request for each CDI device, after those for GPUs, and no
 * empty list. The engine reads both forms alike.
 */
const withSeparateDeviceRequests = ({
  Devices,
  DeviceRequests,
  ...host
}: HostConfig): HostConfig => {
  const gpus = DeviceRequests?.filter(({ Capabilities }) => Capabilities !== undefined) ?? []
  const cdiNames = DeviceRequests?.find(({ Capabilities }) => !Capabilities)?.DeviceIDs ?? []
  const requests = [...gpus, ...cdiNames.map((name) => ({ Driver: 'cdi', DeviceIDs: [name] }))]
  return {
    ...host,
    ...(Devices?.length && { Devices }),
    ...(requests.length > 0 && { DeviceRequests: requests }),
  }
}

/**
 * Without `logging`, a child uses the engine's default driver, but its log files are bounded. The
 * node's own LogConfig reveals the engine's default driver and options.
 */
const boundedLogging = (
  { logging }: ChildSettings,
  { inspect }: ParentNode,
): ChildSettings['logging'] => {
  const { Type = '', Config } = inspect.HostConfig.LogConfig ?? {}
  if ((logging?.driver || Type) !== 'json-file') return logging
  const { 'max-size': size = MAX_LOG_SIZE, 'max-file': files = MAX_LOG_FILES } = Config ?? {}
  const limits = { 'max-size': size, 'max-file': files }
  return { driver: 'json-file', options: { ...limits, ...logging?.options } }
}
