// The routes under catalog/, health/, agent/ and status/, as functions of the model.

import {
  type ConsulInstance,
  type ConsulModel,
  type ConsulNode,
  isPassing,
  nodeMeta,
} from '../../cluster/catalog/consul/model.ts'
import { DATACENTER } from '../../cluster/catalog/consul/names.ts'
import { joinHostPort } from '../../lib/net.ts'
import {
  CONSUL_VERSION,
  type ConsulCheck,
  toFlatBody,
  toInstanceCheck,
  toMemberBody,
  toNodeBody,
  toNodeCheck,
  toServiceBody,
} from './bodies.ts'
import { ConsulError, parsePassing } from './query.ts'

/** `name` is the rest of the path, and `self` this node's member name. */
type CatalogRequest = { model: ConsulModel; name: string; query: URLSearchParams; self: string }

type CatalogRoute = (request: CatalogRequest) => unknown

const selectNodes = ({ model, query }: CatalogRequest): ConsulNode[] => {
  const conditions = query.getAll('node-meta').map((text) => /^([^:]*):?(.*)$/s.exec(text) ?? [])
  return model.nodes.filter((node) =>
    conditions.every(([, key = '', value]) => nodeMeta(node)[key] === value),
  )
}

const selectInstances = (request: CatalogRequest): ConsulInstance[] => {
  const nodes = new Set(selectNodes(request))
  return request.model.instances.filter(({ node }) => nodes.has(node))
}

/** Consul compares names and tags without regard to case. */
const isSame = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase()

const selectService = (request: CatalogRequest): ConsulInstance[] => {
  const wanted = request.query.getAll('tag')
  return selectInstances(request).filter(
    ({ name, tags }) =>
      isSame(name, request.name) && wanted.every((tag) => tags.some((own) => isSame(own, tag))),
  )
}

const findNode = ({ model, name }: CatalogRequest): ConsulNode | undefined =>
  model.nodes.find((node) => isSame(node.name, name) || node.id === name)

const findSelf = ({ model, self }: CatalogRequest): ConsulNode => {
  const node = model.nodes.find(({ member }) => member.id === self)
  if (node) return node
  throw new ConsulError(503, 'this node is not a member of its cluster now')
}

const instancesOn = ({ instances }: ConsulModel, node: ConsulNode): ConsulInstance[] =>
  instances.filter((instance) => instance.node === node)

const byId = (instances: readonly ConsulInstance[]) =>
  Object.fromEntries(instances.map((instance) => [instance.id, toServiceBody(instance)]))

const listTags = (request: CatalogRequest): Record<string, string[]> => {
  const tags = new Map<string, Set<string>>()
  for (const instance of selectInstances(request))
    tags.set(instance.name, new Set([...(tags.get(instance.name) ?? []), ...instance.tags]))
  return Object.fromEntries([...tags].map(([name, set]) => [name, [...set]]))
}

const listChecks = (request: CatalogRequest): ConsulCheck[] => [
  ...selectNodes(request).map(toNodeCheck),
  ...selectInstances(request).map(toInstanceCheck),
]

/** Answered as blocking queries. A key that ends with a slash takes a name. */
export const BLOCKING_ROUTES: Readonly<Record<string, CatalogRoute>> = {
  'catalog/services': listTags,
  'catalog/nodes': (request) => selectNodes(request).map(toNodeBody),
  'catalog/service/': (request) => selectService(request).map(toFlatBody),
  'catalog/node/': (request) => {
    const node = findNode(request)
    return node
      ? { Node: toNodeBody(node), Services: byId(instancesOn(request.model, node)) }
      : null
  },
  'catalog/node-services/': (request) => {
    const node = findNode(request)
    const Services = node && instancesOn(request.model, node).map(toServiceBody)
    return node ? { Node: toNodeBody(node), Services } : null
  },
  'health/service/': (request) => {
    const isPassingOnly = parsePassing(request.query)
    return selectService(request)
      .filter((instance) => !isPassingOnly || isPassing(instance))
      .map((instance) => ({
        Node: toNodeBody(instance.node),
        Service: toServiceBody(instance),
        Checks: [toNodeCheck(instance.node), toInstanceCheck(instance)],
      }))
  },
  'health/checks/': (request) => selectService(request).map(toInstanceCheck),
  'health/node/': (request) => {
    const node = findNode(request)
    return listChecks(request).filter(({ Node }) => Node === node?.name)
  },
  'health/state/': (request) =>
    listChecks(request).filter(({ Status }) => request.name === 'any' || Status === request.name),
}

/** Start scripts wait for a leader. There is none, and each node answers for itself. */
const ownAddress = (request: CatalogRequest): string => {
  const { addr, port } = findSelf(request).member
  return joinHostPort(addr, port)
}

export const PLAIN_ROUTES: Readonly<Record<string, CatalogRoute>> = {
  'catalog/datacenters': () => [DATACENTER],
  'status/leader': ownAddress,
  'status/peers': (request) => [ownAddress(request)],
  'agent/members': ({ model }) => model.nodes.map(toMemberBody),
  'agent/services': (request) => byId(instancesOn(request.model, findSelf(request))),
  'agent/checks': (request) => {
    const checks = instancesOn(request.model, findSelf(request)).map(toInstanceCheck)
    return Object.fromEntries(checks.map((check) => [check.CheckID, check]))
  },
  'agent/self': (request) => {
    const node = findSelf(request)
    return {
      Config: {
        Datacenter: DATACENTER,
        NodeName: node.name,
        NodeID: node.id,
        Server: false,
        Version: CONSUL_VERSION,
      },
      Member: toMemberBody(node),
      Meta: nodeMeta(node),
      Stats: { consul: { server: 'false' } },
    }
  },
}
