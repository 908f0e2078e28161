import type { DockerNetwork } from '../../../src/drivers/docker/api/networks.ts'
import type {
  ContainerInspect,
  ContainerStatus,
  ContainerSummary,
} from '../../../src/drivers/docker/container-types.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { DesiredNetwork } from '../../../src/runtime/networks/desired-networks.ts'
import type {
  AssignedNetwork,
  ServiceAssignment,
} from '../../../src/runtime/replicas/assignments.ts'
import type {
  NetworkAttachment,
  NetworkDefinition,
  ServiceNetworking,
} from '../../../src/spec/service/networking.ts'
import { spec } from '../replicas/fixtures.ts'

export const NAME = 'shop_default'

export const definition = (changes: Partial<NetworkDefinition> = {}): NetworkDefinition => ({
  name: NAME,
  scope: 'cluster',
  external: false,
  driver: 'bridge',
  internal: false,
  labels: { 'com.docker.compose.project': 'shop', 'com.docker.compose.network': 'default' },
  options: {},
  ...changes,
})

export const assigned = (changes: Partial<AssignedNetwork> = {}): AssignedNetwork => ({
  definition: definition(),
  layout: {
    createdAt: 1,
    subnet: '10.1.0.0/24',
    gateway: '10.1.0.1',
    router: '10.1.0.254',
    dockerRange: '10.1.0.192/27',
  },
  serviceAddress: { ipv4: '10.1.0.2' },
  slice: ['10.1.0.10', '10.1.0.11', '10.1.0.12'],
  ...changes,
})

export const attachment = (changes: Partial<NetworkAttachment> = {}): NetworkAttachment => ({
  network: definition(),
  is_default: true,
  aliases: [],
  ...changes,
})

/** Replica 1 of a service on the default network. */
export const assignment = (
  networking: Partial<ServiceNetworking> = {},
  changes: Partial<ServiceAssignment> = {},
): ServiceAssignment => ({
  spec: spec({
    networking: {
      attachments: [attachment()],
      addressing: 'virtual',
      ports: [],
      links: [],
      ...networking,
    },
  }),
  numbers: [1],
  networks: { [NAME]: assigned() },
  ...changes,
})

/** The network that the engine lists once it has created `desired`. */
export const created = ({ name, options }: DesiredNetwork): DockerNetwork => ({
  Id: `id of ${name}`,
  Name: name,
  Driver: 'bridge',
  Scope: 'local',
  Internal: false,
  Labels: options.labels ?? {},
  IPAM: { Config: options.ipam?.Config ?? [] },
  Containers: {},
})

type ContainerOptions = { status?: ContainerStatus; address?: string; networkId?: string }

const endpoints = ({ address, networkId = '' }: ContainerOptions) => ({
  [NAME]: { NetworkID: networkId, ...(address && { IPAMConfig: { IPv4Address: address } }) },
})

/** A container on the default network, as the engine lists it. */
export const listed = (
  name: string,
  Labels: Record<string, string>,
  options: ContainerOptions = {},
): ContainerSummary =>
  ({
    Id: name,
    Names: [`/${name}`],
    State: options.status ?? 'running',
    Labels,
    NetworkSettings: { Networks: endpoints(options) },
  }) as unknown as ContainerSummary

/** The container of shop/web/1. Without an address it is a legacy one. */
export const inspected = ({
  version = 'aaaaaaaa',
  status = 'running',
  dns = assigned().layout.router,
  ...options
}: ContainerOptions & { version?: string; dns?: string }): ContainerInspect =>
  ({
    Id: 'web',
    Created: '2025-01-01T00:00:00Z',
    State: { Status: status, Running: status === 'running' },
    HostConfig: { Dns: [dns] },
    Config: {
      Labels: {
        [LABEL.replica]: 'shop/web/1',
        [LABEL.spec]: version,
        ...(options.address && { [LABEL.addresses]: `${NAME}=${options.address}` }),
      },
    },
    NetworkSettings: { Networks: options.address ? endpoints(options) : {} },
  }) as unknown as ContainerInspect
