// The address side of a user's edit: lays out new and changed networks, and gives the edited
// services their addresses. Other users of a changed network follow through `repair.ts`.
import { isDeepStrictEqual } from 'node:util'
import { projectOfKey, splitServiceKey } from '../../lib/replica-key.ts'
import { type NetworkDefinition, routedAttachments } from '../../spec/service/networking.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ClusterState, DesiredService, ServiceEdit } from '../state.ts'
import { type AllocationContext, assignMemberships, isSameLayout, layOut } from './allocate.ts'
import {
  type ClusterNetwork,
  checkFixed,
  clusterNetworks,
  fixedAddresses,
  groupUsers,
  type NetworkUser,
  toClusterNetwork,
} from './cluster-networks.ts'
import { byName, isSameNetwork, owningProject, subnetConfig } from './definition.ts'
import { demandOf, explainFull } from './demand.ts'
import { AddressError } from './errors.ts'
import type { NetworkMembership, NetworkPlan } from './records.ts'
import { subnetsOf } from './subnets.ts'

type EditOptions = {
  /** Unix ms. */
  clock: number
  /** The specs come from the file. Otherwise they are old ones, and networks stay as they are. */
  mayRedefine?: boolean
}

/** What an edit asks of one network. */
type NetworkRequest = {
  definition: NetworkDefinition
  current: ClusterNetwork | undefined
  users: readonly NetworkUser[]
}

/** A user's change raises the revision by at least this, and so beats a concurrent repair. */
const MIN_REVISION_STEP = 10

/** Fills `networks` in the edits of one project. Throws AddressError. */
export const withNetworks = (
  edits: readonly ServiceEdit[],
  state: ClusterState,
  { clock, mayRedefine = false }: EditOptions,
): ServiceEdit[] => {
  const context = { hosts: state.hosts, clock }
  const carried = edits.map(([serviceKey, service]): ServiceEdit => {
    const networks = state.services.get(serviceKey)?.networks
    return [serviceKey, { ...service, ...(networks && { networks }) }]
  })
  const requests = findRequests(carried, state, mayRedefine)
  const plans = new Map<string, NetworkPlan>()
  for (const network of clusterNetworks(state.services).values()) {
    if (!network.collision && !isRedefined(requests.get(network.name))) {
      plans.set(network.name, network)
    }
  }
  const edited = new Set(edits.map(([serviceKey]) => serviceKey))
  const assigned = new Map<string, Map<string, NetworkMembership>>()
  for (const [name, request] of [...requests].sort(([, a], [, b]) => fileSubnetsFirst(a, b))) {
    plans.delete(name)
    const network = toClusterNetwork(planNetwork(request, plans, context), request.users)
    const memberships = assignMemberships(network, context)
    assertFixedAddresses(network, request, edited)
    assertRoom(network, request, memberships, context)
    assertMembersStay(network, request, edited)
    plans.set(name, network)
    assigned.set(name, memberships)
  }
  return carried.map(([serviceKey, service]) => {
    const networks = { ...service.networks }
    for (const [name, memberships] of assigned) {
      const membership = memberships.get(serviceKey)
      if (membership) networks[name] = membership
    }
    return [serviceKey, { ...service, ...(Object.keys(networks).length > 0 && { networks }) }]
  })
}

/** The networks to which these specs may give a new subnet, in which the hosts' routes have a say. */
export const networksToLayOut = (
  specs: readonly ServiceSpec[],
  { services }: ClusterState,
): NetworkDefinition[] =>
  specs
    .flatMap(({ networking }) => routedAttachments(networking))
    .map(({ network }) => network)
    .filter((wanted) => {
      if (wanted.external) return false
      const current = clusterNetworks(services).get(wanted.name)?.definition
      return (
        !current || !isSameNetwork(wanted, current) || wanted.subnet_pool !== current.subnet_pool
      )
    })

/** False if `rollbackTarget` fixes an address that its network no longer has. */
export const canRollBack = ({ rollbackTarget, networks }: DesiredService): boolean =>
  routedAttachments(rollbackTarget?.networking).every((attachment) => {
    const plan = byName(networks, attachment.network.name)
    return !plan || fixedAddresses({ attachment }).every((address) => !checkFixed(address, plan))
  })

const findRequests = (
  edits: readonly ServiceEdit[],
  { services }: ClusterState,
  mayRedefine: boolean,
): Map<string, NetworkRequest> => {
  const usersByNetwork = groupUsers(new Map([...services, ...edits]))
  const requests = new Map<string, NetworkRequest>()
  for (const [serviceKey, { spec }] of edits) {
    for (const { network: wanted } of routedAttachments(spec.networking)) {
      const { name } = wanted
      // One file may define a network under one key, and refer to it as external under another.
      if (wanted.external && requests.has(name)) continue
      const current = clusterNetworks(services).get(name)
      const users = usersByNetwork.get(name) ?? []
      const [project] = splitServiceKey(serviceKey)
      const definition =
        current && !mayRedefine ? current.definition : chooseDefinition(wanted, project, current)
      requests.set(name, { definition, current, users })
    }
  }
  return requests
}

/** As in Compose, only the project that made a network changes it, and others use it as it is. */
const chooseDefinition = (
  wanted: NetworkDefinition,
  project: string,
  current: ClusterNetwork | undefined,
): NetworkDefinition => {
  if (!current) return wanted
  if (wanted.external) return current.definition
  const others = current.users
    .filter(({ service }) => !service.deleting)
    .map(({ serviceKey }) => serviceKey)
    .filter((serviceKey) => projectOfKey(serviceKey) !== project)
  if (others.length === 0) return wanted
  const owner = owningProject(current.definition) ?? project
  if (owner !== project) {
    const unmet = findUnmetSetting(wanted, current)
    if (!unmet) return current.definition
    const hint = 'declare it as external, or give it another name'
    throw new AddressError(wanted.name, `the project ${owner} has made it ${unmet}; ${hint}`)
  }
  if (isSameNetwork(wanted, current.definition)) return wanted
  const reason = `it must be recreated for its new settings, but is in use by ${others.join(', ')}`
  throw new AddressError(wanted.name, `${reason}; undo the change, or take those offline first`)
}

/** What a project relies on that another project's network of the same name lacks. */
const findUnmetSetting = (wanted: NetworkDefinition, { definition, layout }: NetworkPlan) => {
  if (wanted.internal !== definition.internal) return `with internal: ${definition.internal}`
  if (wanted.enable_ipv6 && !layout.ipv6) return 'without IPv6'
  const subnets = subnetsOf(layout)
  const isMet = ([4, 6] as const).every((family) => {
    const subnet = family === 4 || wanted.enable_ipv6 ? subnetConfig(wanted, family)?.subnet : ''
    return !subnet || subnets.includes(subnet)
  })
  return isMet ? undefined : `with the subnet ${subnets.join(' and ')}`
}

const isRedefined = (request: NetworkRequest | undefined): boolean =>
  request?.current !== undefined && !isSameNetwork(request.definition, request.current.definition)

/** A subnet from a pool must not take the place of one that the same file names. */
const fileSubnetsFirst = (a: NetworkRequest, b: NetworkRequest): number =>
  Number(!subnetConfig(a.definition, 4)) - Number(!subnetConfig(b.definition, 4))

const planNetwork = (
  { definition, current, users }: NetworkRequest,
  others: ReadonlyMap<string, NetworkPlan>,
  context: AllocationContext,
): NetworkPlan => {
  if (definition.external) {
    const hint = 'start the project that defines it first'
    throw new AddressError(definition.name, `it is external, but no service is on it; ${hint}`)
  }
  const layout = layOut({ definition, users, current, others: [...others.values()] }, context)
  if (!current) return { definition, layout }
  const isUnchanged =
    isSameLayout(layout, current.layout) && isDeepStrictEqual(definition, current.definition)
  if (isUnchanged) return current
  const revision = Math.max(context.clock, (current.revision ?? 0) + MIN_REVISION_STEP)
  return { definition, layout, revision }
}

/** Also refuses to take an address from a service that the edit does not include. */
const assertFixedAddresses = (
  { name, users, refusals }: ClusterNetwork,
  { current }: NetworkRequest,
  edited: ReadonlySet<string>,
): void => {
  for (const { serviceKey, service } of users) {
    const refusal = refusals.get(serviceKey)
    if (!refusal || service.deleting) continue
    if (edited.has(serviceKey)) {
      const isInSpec = routedAttachments(service.spec.networking).some(
        ({ network }) => network.name === name,
      )
      if (isInSpec) throw new AddressError(name, refusal)
    } else if (!current?.refusals.has(serviceKey)) {
      throw new AddressError(name, `${refusal}, and include that service in the same up`)
    }
  }
}

/** All hosts recreate a changed network at the same time, so no member can wait for the others. */
const assertMembersStay = (
  { name, layout, users }: ClusterNetwork,
  request: NetworkRequest,
  edited: ReadonlySet<string>,
): void => {
  const { current } = request
  if (!current || (!isRedefined(request) && isSameLayout(layout, current.layout))) return
  const allowsOutage = (key: string): boolean =>
    edited.has(key) &&
    users.some(
      ({ serviceKey, service }) => serviceKey === key && service.spec.members?.allows_outage,
    )
  const stopped = current.users.filter(
    ({ serviceKey, service: { spec, deleting } }) =>
      spec.members && spec.replicas > 1 && !deleting && !allowsOutage(serviceKey),
  )
  if (stopped.length === 0) return
  const services = stopped.map(({ serviceKey }) => serviceKey).join(', ')
  throw new AddressError(
    name,
    `it must be recreated for its new settings, which stops all members of ${services} at once; undo the change, or run up for the whole project with --allow-outage`,
  )
}

/** A network that has become too small through new hosts still takes edits that ask for no more. */
const assertRoom = (
  network: ClusterNetwork,
  { current }: NetworkRequest,
  memberships: ReadonlyMap<string, NetworkMembership>,
  { hosts }: AllocationContext,
): void => {
  const lack = (each: ClusterNetwork): number =>
    demandOf(each, hosts.size).total - each.space.dynamic.size
  if (lack(network) > Math.max(0, current ? lack(current) : 0)) {
    const { total } = demandOf(network, hosts.size)
    const detail = `its services, replicas and hosts need ${total} addresses, and it has ${network.space.dynamic.size} for them`
    throw new AddressError(network.name, explainFull(network, detail))
  }
  const unserved = network.users.find(
    ({ serviceKey, service }) =>
      !service.deleting && !memberships.has(serviceKey) && !network.refusals.has(serviceKey),
  )
  if (unserved) {
    const detail = `no address is left for ${unserved.serviceKey}`
    throw new AddressError(network.name, explainFull(network, detail))
  }
}
