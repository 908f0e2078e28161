// The JSON of Consul's API. Go clients fail on a wrong type, and some on `null` for a list or map.

import {
  type ConsulInstance,
  type ConsulNode,
  nodeMeta,
} from '../../cluster/catalog/consul/model.ts'
import { DATACENTER } from '../../cluster/catalog/consul/names.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import { joinHostPort } from '../../lib/net.ts'

/** Only the index in the header changes. One in the body would change the answer with it. */
const INDEXES = { CreateIndex: 1, ModifyIndex: 1 }
const WEIGHTS = { Passing: 1, Warning: 1 }

/** The release of Consul whose answers these are compared with. */
export const CONSUL_VERSION = '1.7.3'

export const toNodeBody = (node: ConsulNode) => ({
  ID: node.id,
  Node: node.name,
  Address: node.member.addr,
  Datacenter: DATACENTER,
  TaggedAddresses: { lan: node.member.addr, wan: node.member.addr },
  Meta: nodeMeta(node),
  ...INDEXES,
})

export const toServiceBody = ({ id, name, tags, address, port, meta }: ConsulInstance) => ({
  ID: id,
  Service: name,
  Tags: tags,
  Address: address,
  Meta: meta,
  Port: port,
  Weights: WEIGHTS,
  EnableTagOverride: false,
  ...INDEXES,
})

/** `catalog/service/NAME` has a node and an instance in one object. */
export const toFlatBody = ({ node, id, name, tags, address, port, meta }: ConsulInstance) => {
  const { Meta: NodeMeta, ...rest } = toNodeBody(node)
  return {
    ...rest,
    NodeMeta,
    ServiceKind: '',
    ServiceID: id,
    ServiceName: name,
    ServiceTags: tags,
    ServiceAddress: address,
    ServiceWeights: WEIGHTS,
    ServiceMeta: meta,
    ServicePort: port,
    ServiceEnableTagOverride: false,
  }
}

export const toNodeCheck = ({ name, member }: ConsulNode) => {
  const isAlive = member.status !== 'failed'
  return {
    Node: name,
    CheckID: 'serfHealth',
    Name: 'Serf Health Status',
    Status: isAlive ? 'passing' : 'critical',
    Notes: '',
    Output: isAlive ? 'The node answers' : 'The node does not answer',
    ServiceID: '',
    ServiceName: '',
    ServiceTags: [] as readonly string[],
    ...INDEXES,
  }
}

export type ConsulCheck = ReturnType<typeof toNodeCheck>

/**
 * Traefik reads an instance again only when the checks or the names of services change, so the
 * output has the address.
 */
export const toInstanceCheck = ({
  node,
  id,
  name,
  tags,
  address,
  port,
  failure,
}: ConsulInstance): ConsulCheck => ({
  Node: node.name,
  CheckID: `service:${id}`,
  Name: `Service '${name}' check`,
  Status: failure === undefined ? 'passing' : 'critical',
  Notes: '',
  Output: failure ?? `ready at ${joinHostPort(address, port)}`,
  ServiceID: id,
  ServiceName: name,
  ServiceTags: tags,
  ...INDEXES,
})

const MEMBER_STATUSES: readonly Member['status'][] = ['none', 'alive', 'leaving', 'left', 'failed']

/** `consul members` reads the kind of agent from the tag `role`, so ours has another name. */
export const toMemberBody = ({ id, name, member }: ConsulNode) => ({
  Name: name,
  Addr: member.addr,
  Port: member.port,
  Tags: {
    role: 'node',
    id,
    dc: DATACENTER,
    build: CONSUL_VERSION,
    vsn: '2',
    segment: '',
    serfnode_role: member.role,
  },
  Status: MEMBER_STATUSES.indexOf(member.status),
})
