// Turns what `docker inspect` prints into flat fields, such as `HostConfig.Memory`. Only what two runs of
// one tool would not share is removed: ids, the order of sets, and spellings that the engine treats alike.

/** Values by dotted path. Empty values are absent. */
export type Fields = Map<string, unknown>

/** Fields by container, volume or network. */
export type Snapshot = Map<string, Fields>

type Json = Record<string, unknown>

type InspectedMount = { Type: string; Name?: string; Destination: string; RW: boolean }

export type InspectedContainer = {
  Id: string
  Name: string
  Image: string
  Path: string
  Args: string[]
  Config: Json & { Env: string[] | null; Labels: Record<string, string> }
  HostConfig: Json & {
    CapAdd: string[] | null
    CapDrop: string[] | null
    DeviceRequests: Json[] | null
    Binds: string[] | null
    Mounts?: (Json & { Target: string })[]
  }
  Mounts: InspectedMount[]
  NetworkSettings: { Networks: Record<string, Json & { Aliases?: string[] | null }> }
}

export type InspectedVolume = {
  Name: string
  Driver: string
  Labels: Json | null
  Options: Json | null
}

export type InspectedNetwork = Json & { Name: string; IPAM: Json & { Config: Json[] | null } }

/** Lists whose order means nothing. Compose builds some from maps, in random order. */
const SETS =
  /^HostConfig\.(Ulimits|ExtraHosts|CapAdd|CapDrop|DeviceRequests|VolumesFrom)$|\.(Aliases|Links)$/

const RANDOM_VOLUME_NAME = /[0-9a-f]{64}/g

export const toSnapshot = (
  containers: readonly InspectedContainer[],
  volumes: readonly InspectedVolume[],
  networks: readonly InspectedNetwork[],
): Snapshot => {
  const withoutIds = (container: InspectedContainer): InspectedContainer => {
    let text = JSON.stringify({ ...container, Image: container.Image.slice(0, 19) })
    for (const { Id, Name } of containers) {
      text = text.replaceAll(Id, Name.slice(1)).replaceAll(Id.slice(0, 12), `id of ${Name}`)
    }
    return JSON.parse(text.replace(RANDOM_VOLUME_NAME, 'anonymous'))
  }
  return new Map([
    ...containers
      .map(withoutIds)
      .map(
        (container) =>
          [`container ${container.Name.slice(1)}`, flatten(describeContainer(container))] as const,
      ),
    ...volumes.map(
      ({ Name, Driver, Labels, Options }) =>
        [`volume ${Name}`, flatten({ Driver, Labels, Options })] as const,
    ),
    ...networks.map(
      (network) => [`network ${network.Name}`, flatten(describeNetwork(network))] as const,
    ),
  ])
}

const describeNetwork = (network: InspectedNetwork): Json => {
  const { Driver, Scope, Internal, Attachable, EnableIPv6, Options, Labels, IPAM } = network
  const pools = (IPAM.Config ?? []).map((pool) => [
    String(pool['Subnet']).includes(':') ? 'v6' : 'v4',
    pool,
  ])
  return {
    ...{ Driver, Scope, Internal, Attachable, EnableIPv6, Options, Labels },
    IPAM: { ...IPAM, Config: Object.fromEntries(pools) },
  }
}

/**
 * What was asked for; the rest is empty until the container starts. `containerMac` is the older way
 * to ask for the MAC address of the primary endpoint.
 */
const describeEndpoint = (
  {
    Aliases,
    IPAMConfig,
    Links,
    DriverOpts,
    MacAddress,
    GwPriority,
  }: InspectedContainer['NetworkSettings']['Networks'][string],
  containerMac: unknown,
): Json => ({
  IsConnected: true,
  // The engine adds the container's id at times.
  Aliases: [...new Set(Aliases)].filter((alias) => !alias.startsWith('id of ')),
  MacAddress: MacAddress || containerMac || undefined,
  ...{ IPAMConfig, Links, DriverOpts, GwPriority },
})

const describeContainer = (container: InspectedContainer): Json => {
  const { Image, Path, Args, Config, HostConfig } = container
  const { Binds: _, Mounts: __, ...hostConfig } = HostConfig
  const variables = (Config.Env ?? []).map((entry) => [entry.split('=')[0], entry])
  return {
    Image,
    Path,
    Args,
    Config: { ...Config, MacAddress: undefined, Env: Object.fromEntries(variables) },
    HostConfig: {
      ...hostConfig,
      // The engine treats these spellings alike.
      CapAdd: HostConfig.CapAdd?.map(withoutCapPrefix),
      CapDrop: HostConfig.CapDrop?.map(withoutCapPrefix),
      Isolation: HostConfig['Isolation'] || 'default',
      DeviceRequests: HostConfig.DeviceRequests?.map((request) =>
        Object.fromEntries(flatten(request)),
      ),
    },
    Networks: Object.fromEntries(
      Object.entries(container.NetworkSettings.Networks).map(([name, endpoint]) => [
        name,
        describeEndpoint(endpoint, name === HostConfig['NetworkMode'] && Config['MacAddress']),
      ]),
    ),
    Mounts: Object.fromEntries(
      container.Mounts.map((mount) => [mount.Destination, describeMount(mount, HostConfig)]),
    ),
  }
}

const withoutCapPrefix = (name: string): string => name.toUpperCase().replace(/^CAP_/, '')

/** The mount as the engine resolved it, with the options that only the request has. */
const describeMount = (
  { Mode: _, ...mount }: InspectedMount & { Mode?: string },
  { Binds, Mounts }: InspectedContainer['HostConfig'],
): Json => {
  const isTarget = (path = '') => path.replace(/(?<=.)\/+$/, '') === mount.Destination
  const bind = Binds?.map((entry) => entry.split(':')).find(([, target]) => isTarget(target))
  const flags = bind?.[2]?.split(',') ?? []
  const request = Mounts?.find(({ Target }) => isTarget(Target))
  const { NoCopy, Subpath } = (request?.['VolumeOptions'] ?? {}) as Json
  const {
    Propagation: __,
    CreateMountpoint,
    ...bindOptions
  } = (request?.['BindOptions'] ?? {}) as Json
  return {
    ...mount,
    ...bindOptions,
    // The engine gives a volume the shared label by default.
    Relabel: flags.find((flag) => /^z$/i.test(flag)) ?? (mount.Type === 'volume' ? 'z' : ''),
    NoCopy: flags.includes('nocopy') || NoCopy === true,
    CreatesSource: mount.Type === 'bind' && (bind !== undefined || CreateMountpoint === true),
    Subpath,
    Tmpfs: request?.['TmpfsOptions'],
  }
}

/** `0` and `false` stay, because they can differ from the default. So do keys with an empty map, such as ports. */
const flatten = (value: unknown, path = '', fields: Fields = new Map()): Fields => {
  if (Array.isArray(value)) {
    const items = SETS.test(path) ? value.map((item) => JSON.stringify(item)).sort() : value
    if (items.length > 0) fields.set(path, items)
  } else if (typeof value === 'object' && value !== null) {
    const isSetOrMap = /\.(ExposedPorts|Volumes|Labels|Tmpfs|Annotations)$/.test(path)
    for (const [key, child] of Object.entries(value)) {
      const childPath = path === '' ? key : `${path}.${key}`
      if (isSetOrMap && child !== undefined) fields.set(childPath, child)
      else flatten(child, childPath, fields)
    }
  } else if (value !== undefined && value !== null && value !== '') fields.set(path, value)
  return fields
}
