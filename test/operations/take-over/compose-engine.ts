// Adds to a stocked engine what a take-over needs: networks, restart policies, pauses and health.

import type {
  ContainerInspect,
  Docker,
  DockerNetwork,
  EndpointSettings,
} from '../../../src/drivers/docker/client.ts'
import { toEndpointSettings } from '../../../src/drivers/docker/endpoint-settings.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'

type Extras = {
  State: Partial<ContainerInspect['State']>
  HostConfig: Partial<ContainerInspect['HostConfig']>
  endpoints: Record<string, EndpointSettings>
}

export const extendEngine = (docker: Docker) => {
  const base = { ...docker }
  const networks = new Map<string, DockerNetwork>()
  const extrasById = new Map<string, Extras>()
  let networkCount = 0

  /** What an inspect reports beyond the stocked engine. A test may change it. */
  const extrasOf = async (container: string): Promise<Extras> => {
    const { Id } = await base.inspectContainer(container)
    const extras = extrasById.get(Id) ?? { State: {}, HostConfig: {}, endpoints: {} }
    extrasById.set(Id, extras)
    return extras
  }
  const findNetwork = (name: string): DockerNetwork => {
    const network = networks.get(name)
    if (!network) throw new DockerError('not-found', `no network ${name}`)
    return network
  }
  const subnetOf = (ipam?: { Config?: { Subnet?: string }[] }) => ipam?.Config?.[0]?.Subnet

  const added: Partial<Docker> = {
    // The ids count up, as the times of creation would.
    listContainers: async (query) =>
      (await base.listContainers(query)).map((each) => ({
        ...each,
        Created: Number.parseInt(each.Id.slice(0, 8), 16),
      })),
    inspectContainer: async (id) => {
      const [inspect, extras] = [await base.inspectContainer(id), await extrasOf(id)]
      return structuredClone({
        ...inspect,
        State: { ...inspect.State, ...extras.State },
        HostConfig: { ...inspect.HostConfig, ...extras.HostConfig },
        NetworkSettings: { Ports: {}, Networks: extras.endpoints },
      })
    },
    updateContainer: async (id, changes) => {
      Object.assign((await extrasOf(id)).HostConfig, changes)
    },
    unpauseContainer: async (id) => {
      const extras = await extrasOf(id)
      if (!extras.State.Paused) throw new DockerError('conflict', `${id} is not paused`)
      extras.State = {}
    },
    startContainer: async (id) => {
      for (const [name, { NetworkID }] of Object.entries((await extrasOf(id)).endpoints))
        if (NetworkID && NetworkID !== findNetwork(name).Id)
          throw new DockerError('not-found', `no network ${NetworkID}`)
      await base.startContainer(id)
    },
    listNetworks: async ({ labels = [] } = {}) =>
      [...networks.values()].filter(({ Labels }) =>
        labels.every((filter) => {
          const [name = '', value = Labels[name]] = filter.split('=')
          return name in Labels && Labels[name] === value
        }),
      ),
    inspectNetwork: async (name) => findNetwork(name),
    createNetwork: async (Name, { driver = 'bridge', ipam, ...options } = {}) => {
      if (networks.has(Name)) throw new DockerError('conflict', `the network ${Name} exists`)
      const Id = `network-${++networkCount}`
      const Subnet = subnetOf(ipam) ?? `172.${16 + networkCount}.0.0/16`
      if ([...networks.values()].some(({ IPAM }) => subnetOf(IPAM) === Subnet))
        throw new DockerError('denied', `${Subnet} overlaps with another network`)
      networks.set(Name, {
        Id,
        Name,
        Driver: driver,
        Scope: 'local',
        Internal: options.internal ?? false,
        Labels: options.labels ?? {},
        Options: options.options ?? {},
        IPAM: { Config: [{ Subnet }] },
        Containers: {},
      })
      return Id
    },
    connectNetwork: async (name, id, options = {}) => {
      const { endpoints } = await extrasOf(id)
      if (endpoints[name]) throw new DockerError('conflict', `${id} is already in ${name}`)
      const settings = JSON.parse(JSON.stringify(toEndpointSettings(options)))
      endpoints[name] = { ...settings, NetworkID: findNetwork(name).Id }
    },
    disconnectNetwork: async (name, id) => {
      const { endpoints } = await extrasOf(id)
      if (!endpoints[name]) throw new DockerError('server', `${id} is not in ${name}`)
      delete endpoints[name]
    },
  }
  Object.assign(docker, added)
  return { networks, extrasOf }
}
