import type { EngineConnection } from '../transport/connection.ts'
import { shaped, shapedList } from '../transport/parse-response.ts'
import { apiPath, encodeFilters, exactNamePattern } from '../transport/path.ts'

export type DockerNetwork = {
  Id: string
  Name: string
  Driver: string
  Scope: string
  Internal: boolean
  /** Docker Swarm's own, through which it publishes ports; older engines leave it out. */
  Ingress?: boolean
  Labels: Record<string, string>
  IPAM: { Config: { Subnet?: string; Gateway?: string; IPRange?: string }[] }
  /** By container id; only in an inspect, and there only running ones. */
  Containers: Record<string, { Name: string; IPv4Address: string }>
}

export type NetworkCreateOptions = {
  driver?: string
  internal?: boolean
  labels?: Record<string, string>
  /** Its addresses; absent: the engine chooses. */
  addresses?: { Subnet: string; Gateway?: string; IPRange?: string }
}

export type NetworkApi = {
  listNetworks(query?: { labels?: string[]; names?: string[] }): Promise<DockerNetwork[]>
  inspectNetwork(id: string): Promise<DockerNetwork>
  /** Returns the id. `conflict` when the name is taken. */
  createNetwork(name: string, options?: NetworkCreateOptions): Promise<string>
  /** `conflict` when it is connected already; `aliases` are more names of it on that network. */
  connectNetwork(
    id: string,
    container: string,
    options?: { address?: string; aliases?: string[] },
  ): Promise<void>
  disconnectNetwork(id: string, container: string): Promise<void>
  removeNetwork(id: string): Promise<void>
}

const NETWORK = { Id: 'string', Name: 'string', Driver: 'string' } as const

export const createNetworkApi = ({ json, slowMs: timeoutMs }: EngineConnection): NetworkApi => ({
  async listNetworks({ labels, names } = {}) {
    const deed = 'list networks'
    const filters = encodeFilters({ label: labels, name: names?.map(exactNamePattern) })
    const answer = await json({ deed, path: '/networks', query: { filters } })
    return shapedList<DockerNetwork>(deed, answer, NETWORK).map(filled)
  },

  async inspectNetwork(id) {
    const deed = `inspect network ${id}`
    const answer = await json({ deed, path: apiPath('networks', id) })
    return filled(shaped<DockerNetwork>(deed, answer, NETWORK))
  },

  async createNetwork(name, options = {}) {
    const { driver = 'bridge', internal = false, labels = {}, addresses } = options
    const deed = `create network ${name}`
    // Before API 1.44 two networks may have one name unless we ask for the check.
    const body = {
      Name: name,
      Driver: driver,
      Internal: internal,
      Labels: labels,
      CheckDuplicate: true,
      ...(addresses && { IPAM: { Config: [addresses] } }),
    }
    const call = { deed, method: 'POST' as const, path: '/networks/create', json: body, timeoutMs }
    return shaped<{ Id: string }>(deed, await json(call), { Id: 'string' }).Id
  },

  async connectNetwork(id, container, { address, aliases } = {}) {
    const body = {
      Container: container,
      EndpointConfig: {
        ...(address && { IPAMConfig: { IPv4Address: address } }),
        ...(aliases && { Aliases: aliases }),
      },
    }
    const path = apiPath('networks', id, 'connect')
    const deed = `connect container ${container} to network ${id}`
    await json({ deed, method: 'POST', path, json: body, timeoutMs })
  },

  async disconnectNetwork(id, container) {
    const path = apiPath('networks', id, 'disconnect')
    const deed = `disconnect container ${container} from network ${id}`
    const body = { Container: container, Force: true }
    await json({ deed, method: 'POST', path, json: body, timeoutMs })
  },

  async removeNetwork(id) {
    const path = apiPath('networks', id)
    await json({ deed: `remove network ${id}`, method: 'DELETE', path, timeoutMs })
  },
})

const filled = (one: DockerNetwork): DockerNetwork => ({
  ...one,
  Labels: one.Labels ?? {},
  IPAM: { ...one.IPAM, Config: one.IPAM?.Config ?? [] },
  Containers: one.Containers ?? {},
})
