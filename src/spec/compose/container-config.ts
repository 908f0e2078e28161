// Converters from the normalized value of one Compose key to fields of Docker's container
// configuration. service-keys.ts assigns a converter to each key.

import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import {
  asEntries,
  asList,
  asNumber,
  asString,
  asStringMap,
  asStrings,
  type ComposeMapping,
  type ComposeValue,
  isMapping,
} from './compose-value.ts'
import { parseDurationNs } from './units.ts'

/** The fields that one key contributes to a container's configuration. */
type ConfigFragment = { config?: Partial<ContainerConfig>; host?: HostConfig }

export type KeyConverter = (value: ComposeValue) => ConfigFragment

type FieldReader = (value: ComposeValue) => unknown

const asNanoseconds = (value: ComposeValue): number => parseDurationNs(asString(value)) ?? 0

export const asSeconds: FieldReader = (value) => Math.ceil(asNanoseconds(value) / 1e9)

export const asBoolean: FieldReader = (value) => asString(value) === 'true'

export const asNanoCpus: FieldReader = (value) => Math.round(asNumber(value) * 1e9)

/** Compose's canonical form is `name=address`, Docker's is `name:address`. */
export const asExtraHosts: FieldReader = (value) =>
  asStrings(value).map((entry) => entry.replace('=', ':'))

export const hostField =
  (name: keyof HostConfig, read: FieldReader): KeyConverter =>
  (value) => ({ host: { [name]: read(value) } })

export const configField =
  (name: keyof ContainerConfig, read: FieldReader): KeyConverter =>
  (value) => ({ config: { [name]: read(value) } })

/** `null` keeps the image's default; an empty list clears it. */
export const commandField =
  (name: 'Cmd' | 'Entrypoint'): KeyConverter =>
  (value) => {
    if (value === null) return {}
    const words = asStrings(value)
    return { config: { [name]: words.length === 0 ? [''] : words } }
  }

export const toHealthcheck = (value: ComposeValue): ConfigFragment => {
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

export const toUlimits = (value: ComposeValue): ConfigFragment => ({
  host: {
    Ulimits: asEntries(value).map(([Name, limit]) => {
      const { soft, hard } = isMapping(limit) ? limit : { soft: limit, hard: limit }
      return { Name, Soft: asNumber(soft), Hard: asNumber(hard) }
    }),
  },
})

export const toDevices = (value: ComposeValue): ConfigFragment => {
  const devices = asList(value).filter(isMapping)
  const isPath = ({ source }: ComposeMapping): boolean => asString(source).startsWith('/')
  const cdiNames = devices.filter((device) => !isPath(device)).map(({ source }) => asString(source))
  return {
    host: {
      Devices: devices.filter(isPath).map(({ source, target, permissions }) => ({
        PathOnHost: asString(source),
        PathInContainer: asString(target) || asString(source),
        CgroupPermissions: asString(permissions) || 'rwm',
      })),
      ...(cdiNames.length > 0 && { DeviceRequests: [{ Driver: 'cdi', DeviceIDs: cdiNames }] }),
    },
  }
}

export const toGpuRequests = (value: ComposeValue): ConfigFragment => ({
  host: {
    DeviceRequests: asList(value)
      .filter(isMapping)
      .map(({ driver, count, device_ids, capabilities, options }) => {
        const ids = asStrings(device_ids)
        const wantsAll = asString(count) === 'all' || (count === undefined && ids.length === 0)
        return {
          Driver: asString(driver),
          Count: wantsAll ? -1 : asNumber(count ?? 0),
          DeviceIDs: ids,
          Capabilities: [[...new Set(['gpu', ...asStrings(capabilities)])]],
          Options: asStringMap(options),
        }
      }),
  },
})

export const toExposedPorts = (value: ComposeValue): ConfigFragment => {
  const ports = asStrings(value).flatMap((entry) => {
    const [, from = '', to = from, protocol = 'tcp'] =
      /^(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(entry) ?? []
    const [first, last] = [Number(from), Number(to)]
    return Array.from({ length: last - first + 1 }, (_, index) => `${first + index}/${protocol}`)
  })
  return { config: { ExposedPorts: Object.fromEntries(ports.map((port) => [port, {}])) } }
}

export const toEnv = (value: ComposeValue): ConfigFragment => ({
  // A variable that has no value in the file or in the user's environment is left unset.
  config: {
    Env: asEntries(value).flatMap(([name, text]) =>
      text === null ? [] : `${name}=${asString(text)}`,
    ),
  },
})

export const toTmpfs = (value: ComposeValue): ConfigFragment => ({
  host: {
    Tmpfs: Object.fromEntries(
      asStrings(value).map((entry) => {
        const colon = entry.indexOf(':')
        return colon < 0 ? [entry, ''] : [entry.slice(0, colon), entry.slice(colon + 1)]
      }),
    ),
  },
})

/** With any other mode, such as `bridge`, the service joins the network that services share. */
export const toNetworkMode = (value: ComposeValue): ConfigFragment =>
  value === 'host' || value === 'none' ? { host: { NetworkMode: value } } : {}

export const toLogConfig = (value: ComposeValue): ConfigFragment => {
  const { driver, options } = isMapping(value) ? value : {}
  return { host: { LogConfig: { Type: asString(driver), Config: asStringMap(options) } } }
}
