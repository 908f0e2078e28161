import * as v from 'valibot'
import { addressAt, isCidr } from '../../../lib/ip.ts'
import {
  checkInterfaceName,
  type EndpointOptions,
  toEndpointSettings,
} from '../endpoint-settings.ts'
import type { EngineConnection } from '../transport/connection.ts'
import {
  CreatedSchema,
  engineDocument,
  engineList,
  ListOrEmptySchema,
  MapOrEmptySchema,
  parseResponse,
} from '../transport/parse-response.ts'
import { apiPath, encodeFilters, exactNamePattern } from '../transport/path.ts'

export type IpamConfig = {
  Subnet?: string
  Gateway?: string
  IPRange?: string
  AuxiliaryAddresses?: Record<string, string>
}

export type DockerNetwork = {
  Id: string
  Name: string
  Created?: string
  Driver: string
  Scope: string
  Internal: boolean
  Attachable?: boolean
  EnableIPv6?: boolean
  /** Whether this is the network through which Swarm publishes ports. Older engines omit it. */
  Ingress?: boolean
  Labels: Record<string, string>
  Options?: Record<string, string> | null
  IPAM: { Config: IpamConfig[] }
  /** The running containers, by id. Only `inspectNetwork` fills it. */
  Containers: Record<string, { Name: string; IPv4Address: string }>
}

export type NetworkCreateOptions = {
  driver?: string
  internal?: boolean
  attachable?: boolean
  /** Engines before API 1.48 ignore it: their networks always have IPv4. */
  enableIpv4?: boolean
  enableIpv6?: boolean
  labels?: Record<string, string>
  /**
   * A container's own DNS servers must see its address. Docker's resolver asks them from inside the
   * container. Podman's asks from the host, so there the network gets no resolver.
   */
  needsDirectDns?: boolean
  /** The driver's options. */
  options?: Record<string, string>
  /** Without `Config`, the engine chooses the subnet. */
  ipam?: { Driver?: string; Options?: Record<string, string>; Config?: IpamConfig[] }
}

export type NetworkApi = {
  listNetworks(query?: { labels?: string[]; names?: string[] }): Promise<DockerNetwork[]>
  inspectNetwork(id: string): Promise<DockerNetwork>
  /** Returns the id. Rejects with `conflict` if the name is taken. */
  createNetwork(name: string, options?: NetworkCreateOptions): Promise<string>
  /** Rejects with `conflict` if the container is already connected. */
  connectNetwork(id: string, container: string, options?: EndpointOptions): Promise<void>
  disconnectNetwork(id: string, container: string): Promise<void>
  removeNetwork(id: string): Promise<void>
}

const NetworkSchema = engineDocument<DockerNetwork>({
  Id: v.string(),
  Name: v.string(),
  Driver: v.string(),
  Labels: MapOrEmptySchema,
  IPAM: v.nullish(engineDocument<DockerNetwork['IPAM']>({ Config: ListOrEmptySchema }), {}),
  Containers: MapOrEmptySchema,
})

const PodmanCreatedSchema = engineDocument<{ id: string }>({ id: v.string() })

const NetworkListSchema = engineList(NetworkSchema)

export const createNetworkApi = ({
  json,
  apiVersion,
  isPodman,
  writeTimeoutMs: timeoutMs,
}: EngineConnection): NetworkApi => ({
  async listNetworks({ labels, names } = {}) {
    const operation = 'list networks'
    const filters = encodeFilters({ label: labels, name: names?.map(exactNamePattern) })
    const response = await json({ operation, path: '/networks', query: { filters } })
    return parseResponse(operation, NetworkListSchema, response)
  },

  async inspectNetwork(id) {
    const operation = `inspect network ${id}`
    const response = await json({ operation, path: apiPath('networks', id) })
    return parseResponse(operation, NetworkSchema, response)
  },

  async createNetwork(name, options = {}) {
    const { driver = 'bridge', internal = false, labels = {}, ipam } = options
    const operation = `create network ${name}`
    // Before API 1.44 two networks can have the same name unless CheckDuplicate is set.
    const body = {
      Name: name,
      Driver: driver,
      Internal: internal,
      Labels: labels,
      CheckDuplicate: true,
      Attachable: options.attachable,
      EnableIPv4: options.enableIpv4,
      EnableIPv6: options.enableIpv6,
      Options: options.options,
      IPAM: ipam,
    }
    const call = {
      operation,
      method: 'POST' as const,
      path: '/networks/create',
      json: body,
      timeoutMs,
    }
    if (options.needsDirectDns && (await isPodman())) {
      const path = '/libpod/networks/create'
      const own = { ...call, path, version: PODMAN_API_VERSION, json: toPodmanNetwork(body) }
      return parseResponse(operation, PodmanCreatedSchema, await json(own)).id
    }
    return parseResponse(operation, CreatedSchema, await json(call)).Id
  },

  async connectNetwork(id, container, options = {}) {
    const body = { Container: container, EndpointConfig: toEndpointSettings(options) }
    const path = apiPath('networks', id, 'connect')
    const operation = `connect container ${container} to network ${id}`
    await checkInterfaceName({ apiVersion }, operation, options.driverOptions)
    await json({ operation, method: 'POST', path, json: body, timeoutMs })
  },

  async disconnectNetwork(id, container) {
    const path = apiPath('networks', id, 'disconnect')
    const operation = `disconnect container ${container} from network ${id}`
    const body = { Container: container, Force: true }
    await json({ operation, method: 'POST', path, json: body, timeoutMs })
  },

  async removeNetwork(id) {
    const path = apiPath('networks', id)
    await json({ operation: `remove network ${id}`, method: 'DELETE', path, timeoutMs })
  },
})

// A network in the form of Podman's own API, which alone can turn off its resolver.

type BridgeNetwork = {
  Name: string
  Driver: string
  Internal: boolean
  Labels: Record<string, string>
  EnableIPv6?: boolean | undefined
  Options?: Record<string, string> | undefined
  IPAM?: { Config?: { Subnet?: string; Gateway?: string; IPRange?: string }[] } | undefined
}

/** The first version of that API with this form. */
const PODMAN_API_VERSION = '4.0.0'

/** Apart from the resolver, it is the network that Podman makes of Docker's request. */
const toPodmanNetwork = ({ Options = {}, IPAM, ...network }: BridgeNetwork): object => {
  const mtu = Options['com.docker.network.driver.mtu']
  return {
    name: network.Name,
    driver: network.Driver,
    internal: network.Internal,
    labels: network.Labels,
    ipv6_enabled: network.EnableIPv6,
    dns_enabled: false,
    network_interface: Options['com.docker.network.bridge.name'],
    options: { isolate: 'true', ...(mtu && { mtu }) },
    subnets: IPAM?.Config?.map(({ Subnet, Gateway, IPRange = '' }) => ({
      subnet: Subnet,
      gateway: Gateway,
      ...(isCidr(IPRange) && {
        lease_range: { start_ip: addressAt(IPRange, 0), end_ip: addressAt(IPRange, -1) },
      }),
    })),
  }
}
