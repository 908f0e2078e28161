import type { ContainerSummary, Docker, DockerNetwork } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'

/** It runs on the network `serfnode`, and its id is its name. */
export const container = (name: string, labels = {}, more: Partial<ContainerSummary> = {}) =>
  ({
    Id: name,
    Names: [`/${name}`],
    State: 'running',
    Labels: labels,
    HostConfig: {},
    NetworkSettings: { Networks: { serfnode: {} } },
    ...more,
  }) as ContainerSummary

export const ELSEWHERE = { NetworkSettings: { Networks: {} } }
export const NODE = { [LABEL.image]: '1' }

const refusal = (message: string) => new DockerError('server', message, { facts: { status: 500 } })

/** Has the node `self`. Like Docker, it refuses to remove a network that is in use. */
export const createFakeEngine = (others: ContainerSummary[] = []) => {
  const state = {
    containers: [container('self', NODE, ELSEWHERE), ...others],
    networks: [] as DockerNetwork[],
    /** What the helper prints. */
    routes: 'routes options= .',
    hasPortTable: true,
    isMiscounting: false,
    /** All later calls fail, as if the agent had been killed. */
    callsLeft: Number.POSITIVE_INFINITY,
  }
  const find = (id: string) => state.networks.find(({ Id, Name }) => id === Id || id === Name)
  const createNetwork: Docker['createNetwork'] = async (Name, { labels = {}, ipam } = {}) => {
    const IPAM = ipam ?? { Config: [{ Subnet: '172.18.0.0/16' }] }
    const Id = `${IPAM.Config?.[0]?.Subnet} ${Name}`
    state.networks.push({ Id, Name, Labels: labels, IPAM, Containers: {} } as DockerNetwork)
    return Id
  }
  const methods = {
    createNetwork,
    version: async () => ({}),
    info: async () => ({}),
    listContainers: async ({ labels = [] }: { labels?: string[] }) =>
      state.containers.filter(({ Labels }) => labels.every((label) => label in Labels)),
    inspectContainer: async (Id: string) => ({
      Id,
      Config: { Env: Id === 'plain-node' ? [] : ['SERFNODE_HOST=1'] },
    }),
    createContainer: async (Id: string) => ({ Id }),
    startContainer: async () => {},
    logs: () => [{ data: state.routes }],
    exec: async () => {
      state.hasPortTable = false
      return { exitCode: 0 }
    },
    removeContainer: async (id: string) => {
      state.containers = state.containers.filter(({ Id }) => Id !== id)
    },
    disconnectNetwork: async (_: string, id: string) => {
      state.containers = state.containers.map((each) =>
        each.Id === id ? { ...each, ...ELSEWHERE } : each,
      )
    },
    listNetworks: async ({ names }: { names?: string[] } = {}) =>
      state.networks.filter(({ Name }) => names?.includes(Name) ?? true),
    inspectNetwork: async (id: string) => find(id),
    removeNetwork: async (id: string) => {
      const isUsed = state.containers.some((each) => id in each.NetworkSettings.Networks)
      if (isUsed || state.isMiscounting) throw refusal('it has active endpoints')
      state.networks = state.networks.filter((each) => each !== find(id))
    },
  }
  const fail = () => Promise.reject(new DockerError('unreachable', 'killed', { retryable: false }))
  const docker = new Proxy(methods, {
    get: (_, name: keyof typeof methods) =>
      name === 'logs' || state.callsLeft-- > 0 ? methods[name] : fail,
  }) as unknown as Docker
  return { docker, state }
}
