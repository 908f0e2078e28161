// Conversions from the canonical value of a key to fields of the engine's create request. Their
// output is hashed, so a change here recreates users' containers.

import type { HostConfig } from '../../drivers/docker/container-types.ts'
import type {
  ComposeBlkioConfig,
  ComposeDeploy,
  ComposeDevice,
  ComposeDeviceRequest,
  ComposeDuration,
  ComposeHealthcheck,
  ComposeThrottle,
  ComposeUlimits,
  ComposeVariables,
} from '../compose/model.ts'
import { parseDurationNs } from '../compose/units.ts'
import type { EngineConfig } from './key.ts'

type DeviceRequest = NonNullable<HostConfig['DeviceRequests']>[number]

export const toNanoseconds = (duration: ComposeDuration): number =>
  Math.round(parseDurationNs(duration) ?? 0)

export const toNanoCpus = (cpus: number): number => Math.round(cpus * 1e9)

/** A name without a value removes the image's variable of that name. */
export const toEnv = (variables: ComposeVariables): string[] =>
  Object.entries(variables).map(([name, value]) => (value === null ? name : `${name}=${value}`))

export const toUlimits = (ulimits: ComposeUlimits): NonNullable<HostConfig['Ulimits']> =>
  Object.entries(ulimits).map(([Name, limit]) =>
    typeof limit === 'number'
      ? { Name, Soft: limit, Hard: limit }
      : { Name, Soft: limit.soft, Hard: limit.hard },
  )

export const convertHealthcheck = (check: ComposeHealthcheck): EngineConfig => {
  const { test, interval, timeout, retries, start_period, start_interval, disable } = check
  if (disable) return { config: { Healthcheck: { Test: ['NONE'] } } }
  const Healthcheck = {
    ...(test && { Test: [...test] }),
    ...(interval && { Interval: toNanoseconds(interval) }),
    ...(timeout && { Timeout: toNanoseconds(timeout) }),
    ...(retries !== undefined && { Retries: retries }),
    ...(start_period && { StartPeriod: toNanoseconds(start_period) }),
    ...(start_interval && { StartInterval: toNanoseconds(start_interval) }),
  }
  return { config: { Healthcheck } }
}

export const convertExpose = (entries: readonly string[]): EngineConfig => {
  const ports = entries.flatMap((entry) => {
    const [range = '', protocol = 'tcp'] = entry.toLowerCase().split('/')
    const [first = 0, last = first] = range.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, index) => `${first + index}/${protocol}`)
  })
  return { config: { ExposedPorts: Object.fromEntries(ports.map((port) => [port, {}])) } }
}

export const convertTmpfs = (entries: readonly string[]): EngineConfig => {
  const mounts = entries.map((entry) => {
    const [path = '', ...options] = entry.split(':')
    return [path, options.join(':')]
  })
  return { host: { Tmpfs: Object.fromEntries(mounts) } }
}

export const convertDevices = (devices: readonly ComposeDevice[]): EngineConfig => {
  const isPath = ({ source }: ComposeDevice): boolean => source.startsWith('/')
  const cdiNames = devices.filter((device) => !isPath(device)).map(({ source }) => source)
  return {
    host: {
      Devices: devices.filter(isPath).map(({ source, target = source, permissions = 'rwm' }) => ({
        PathOnHost: source,
        PathInContainer: target,
        CgroupPermissions: permissions,
      })),
      ...(cdiNames.length > 0 && { DeviceRequests: [{ Driver: 'cdi', DeviceIDs: cdiNames }] }),
    },
  }
}

export const convertGpus = (gpus: readonly ComposeDeviceRequest[]): EngineConfig => ({
  host: {
    DeviceRequests: gpus.map(({ capabilities = [], ...request }) =>
      toDeviceRequest({ ...request, capabilities: ['gpu', ...capabilities] }),
    ),
  },
})

const toDeviceRequest = (request: ComposeDeviceRequest): DeviceRequest => {
  const { driver = '', count = 0, device_ids = [], capabilities = [], options = {} } = request
  // The order means nothing to the engine, but it is part of the hash.
  const gpuFirst = [...capabilities.filter((name) => name === 'gpu'), ...capabilities]
  return {
    Driver: driver,
    Count: count,
    DeviceIDs: [...device_ids],
    Capabilities: [[...new Set(gpuFirst)]],
    Options: options,
  }
}

export const convertDeploy = ({ resources = {} }: ComposeDeploy): EngineConfig => {
  const { limits: { cpus, memory, pids } = {}, reservations = {} } = resources
  return {
    host: {
      ...(cpus !== undefined && { NanoCpus: toNanoCpus(cpus) }),
      ...(memory !== undefined && { Memory: Number(memory) }),
      ...(pids !== undefined && { PidsLimit: pids }),
      ...(reservations.memory !== undefined && { MemoryReservation: Number(reservations.memory) }),
      ...(reservations.devices && { DeviceRequests: reservations.devices.map(toDeviceRequest) }),
    },
  }
}

export const convertBlkioConfig = (blkio: ComposeBlkioConfig): EngineConfig => {
  const toThrottles = (limits: readonly ComposeThrottle[] = []) =>
    limits.map(({ path, rate }) => ({ Path: path, Rate: Number(rate) }))
  return {
    host: {
      BlkioWeight: blkio.weight ?? 0,
      BlkioWeightDevice: (blkio.weight_device ?? []).map(({ path, weight }) => ({
        Path: path,
        Weight: weight,
      })),
      BlkioDeviceReadBps: toThrottles(blkio.device_read_bps),
      BlkioDeviceReadIOps: toThrottles(blkio.device_read_iops),
      BlkioDeviceWriteBps: toThrottles(blkio.device_write_bps),
      BlkioDeviceWriteIOps: toThrottles(blkio.device_write_iops),
    },
  }
}

/** The engine does not know this option: its clients clear the lists of protected paths instead. */
const UNMASK_PATHS = 'systempaths=unconfined'

/** A seccomp profile must already have replaced its path. */
export const convertSecurityOptions = (options: readonly string[]): EngineConfig => ({
  host: {
    SecurityOpt: options.filter((option) => option !== UNMASK_PATHS),
    ...(options.includes(UNMASK_PATHS) && { MaskedPaths: [], ReadonlyPaths: [] }),
  },
})
