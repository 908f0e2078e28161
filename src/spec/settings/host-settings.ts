// The settings that `serfnode host set` gives to the nodes of all hosts. Each stands for the variable
// of the same setting, and has its values.
import type { Environment } from '../types.ts'
import { settingList } from './settings.ts'

export const HOST_SETTING_NAMES = [
  'api',
  'api_hosts',
  'api_publish',
  'consul',
  'consul_publish',
  'metrics_publish',
  'log_level',
  'cluster_bind',
] as const

/** `api_token` is generated when a port first needs it. */
export const STORED_SETTING_NAMES = [...HOST_SETTING_NAMES, 'api_token'] as const

/** Also set by `host set`, but no node restarts for them. `spec/ingress/settings.ts` parses them. */
export const INGRESS_SETTING_NAMES = [
  'acme_directory',
  'acme_ca',
  'acme_email',
  'ingress_ports',
  'ingress_ipv6',
  'floating_address',
  'trusted_proxies',
  'default_certificate',
] as const

/** Also set by `host set`: `off` keeps the images that commands built or pulled, and the build cache. */
export const IMAGE_CLEANUP = 'image_cleanup'

/** `acme_ca` holds certificates. */
export const MAX_SETTING_LENGTH = 16_384

export type IngressSettingName = (typeof INGRESS_SETTING_NAMES)[number]

export const isIngressSetting = (name: string): name is IngressSettingName =>
  INGRESS_SETTING_NAMES.some((each) => each === name)

export type HostSettingName = (typeof STORED_SETTING_NAMES)[number]
export type HostSettings = Readonly<Partial<Record<HostSettingName, string>>>

/** No such file exists: whoever loads the settings answers for it with `api_token`. */
export const SHARED_TOKEN_FILE = '/var/lib/serfnode/api-token'

/** Each has the setting `NAME_publish`. */
export const PUBLISHED_APIS = ['api', 'consul', 'metrics'] as const

export type HostPort = { api: (typeof PUBLISHED_APIS)[number]; port: number; address?: string }

export const settingVariable = (name: string): string =>
  settingList.find((setting) => setting.name === name)?.variables[0] ?? name

export const needsToken = ({ api_publish, consul_publish }: HostSettings): boolean =>
  api_publish !== undefined || consul_publish !== undefined

/** `[address:]port`. The address is the host's, so the node itself listens on all of its own. */
const splitListenAddress = (text: string): { address: string | undefined; port: string } => {
  const [, address, port = text] = /^\[?(.+?)\]?:(\d+)$/.exec(text) ?? []
  return { address, port }
}

/** The ports that each host is to publish for its node. */
export const listHostPorts = (settings: HostSettings): HostPort[] =>
  PUBLISHED_APIS.flatMap((api) => {
    const value = settings[`${api}_publish`]
    if (value === undefined) return []
    const { address, port } = splitListenAddress(value)
    return { api, port: Number(port), ...(address && { address }) }
  })

export const toEnvironment = (
  settings: HostSettings,
  { keepsAddresses = false } = {},
): Environment => {
  const variables = HOST_SETTING_NAMES.flatMap((name) => {
    const value = settings[name]
    if (value === undefined) return []
    const isPort = !keepsAddresses && name.endsWith('_publish')
    return [[settingVariable(name), isPort ? splitListenAddress(value).port : value]]
  })
  return {
    ...Object.fromEntries(variables),
    ...(needsToken(settings) && { SERFNODE_API_TOKEN_FILE: SHARED_TOKEN_FILE }),
  }
}

/** `stored`: what the cluster has set. `effective`: the part of that which this node runs with. */
export type SharedSettings = { stored: HostSettings; effective: HostSettings; problems: string[] }
