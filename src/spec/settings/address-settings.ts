import { address, oneOf, portNumber } from '../yaml/scalars.ts'
import type { Setting } from './setting.ts'

export type AddressValues = {
  serf_ip: string
  serf_port: number
  rpc_port: number
  service_ip: string
  service_port: number
  peer_port: number
  reach: 'engine' | 'hosts'
  cluster_bind: 'address' | 'all'
}

/** The settings that say where a node is reached. */
export const addressSettings: { readonly [K in keyof AddressValues]: Setting<AddressValues[K]> } = {
  serf_ip: {
    variables: ['SERF_IP', 'IP'],
    key: true,
    defaultText: "the container's address",
    description:
      'The address that the node advertises to other members. They must be able to reach it.',
    parser: address,
  },
  serf_port: {
    variables: ['SERF_PORT'],
    key: true,
    default: 7946,
    description: 'The gossip port, TCP and UDP.',
    parser: portNumber(1),
  },
  rpc_port: {
    variables: ['RPC_PORT'],
    key: true,
    default: 7373,
    description: "Serf's RPC port, on loopback only.",
    parser: portNumber(1),
  },
  service_ip: {
    variables: ['SERVICE_IP'],
    key: true,
    defaultText: 'same as SERF_IP',
    description: "The address that other nodes use to reach this node's services.",
    parser: address,
  },
  service_port: {
    variables: ['SERVICE_PORT'],
    key: true,
    default: 0,
    description: 'A port to advertise with the service; 0 means none.',
    parser: portNumber(0),
  },
  peer_port: {
    variables: ['SERFNODE_PEER_PORT'],
    key: true,
    defaultText: '7947, or the next port that no child uses',
    description:
      'The TCP port of the encrypted channel between agents. See docs/internals/peer-channel.md.',
    parser: portNumber(1),
  },
  reach: {
    variables: ['SERFNODE_REACH'],
    key: true,
    defaultText: 'automatic',
    description:
      'From where the node must be reachable: `engine` (its own Docker engine only) or `hosts` (every host of the cluster). See docs/reference/addresses-and-ports.md.',
    parser: oneOf(['engine', 'hosts']),
  },
  cluster_bind: {
    variables: ['SERFNODE_CLUSTER_BIND'],
    key: true,
    defaultText: '"address" on a new host that has a private address; otherwise "all"',
    description:
      "Where the cluster's own ports listen on the host: at the advertised `address` only, or at `all` of its addresses. See docs/reference/addresses-and-ports.md.",
    parser: oneOf(['address', 'all']),
  },
}
