// The catalog in Consul's terms. A member is a node. A role or a Compose service is a service, with
// an instance for each of its nodes or replicas.

import { createHash } from 'node:crypto'
import type { Member } from '../member.ts'
import type { NodeInfo } from '../node-info.ts'
import { nodeDnsNames } from '../node-names.ts'
import { type CatalogService, HOST_NETWORK, type ReplicaListing } from '../replicas/schema.ts'
import { addressOn, listServiceEntries, type ReplicaEntry } from '../replicas/service-entries.ts'
import { DETAILS_TAG, type RoleDetails } from '../role-details.ts'
import { parseNodePorts, servicePorts } from '../service-ports.ts'
import type { CatalogSnapshot } from '../snapshot.ts'
import { consulServiceName, toConsulName } from './names.ts'

/** The client of a request. Addresses in the response depend on it. `service` is `PROJECT/NAME`. */
export type ConsulClient = { type: 'local' | 'outside' } | { type: 'replica'; service: string }

export type ConsulSources = {
  catalog: CatalogSnapshot
  listing: ReplicaListing
  /** By member name. */
  roleDetails: ReadonlyMap<string, RoleDetails>
  /** By member name: the address at which this node reaches each port under its own number. */
  nodeAddresses: ReadonlyMap<string, string>
  /** By replica id: the address at which this node's children reach it. */
  replicaAddresses: Readonly<Record<string, string>>
}

export type ConsulNode = { id: string; name: string; member: Member }

export type ConsulInstance = {
  /** Unique in the cluster. */
  id: string
  name: string
  node: ConsulNode
  address: string
  port: number
  tags: readonly string[]
  meta: Readonly<Record<string, string>>
  /** Why it must get no connections. */
  failure?: string
}

export type ConsulModel = { nodes: readonly ConsulNode[]; instances: readonly ConsulInstance[] }

export const nodeMeta = ({ member }: ConsulNode): Record<string, string> => ({ role: member.role })

export const isPassing = ({ node, failure }: ConsulInstance): boolean =>
  failure === undefined && node.member.status !== 'failed'

/** `port` is the container's, and `at` is where the client reaches it. */
type Target = { port: number; at: { address: string; port: number } }

type Workload = Omit<ConsulInstance, 'address' | 'port'> & {
  address: string
  targets: readonly Target[]
}

/** Traefik would otherwise route to an instance that is not meant for it. */
const NOT_FOR_TRAEFIK = 'traefik.enable=false'

export const toConsulModel = (sources: ConsulSources, client: ConsulClient): ConsulModel => {
  const nodes = toNodes(sources)
  const workloads = [...listRoles(sources, nodes, client), ...listReplicas(sources, nodes, client)]
  return {
    nodes: [...new Set(nodes.values())].sort(byName),
    instances: workloads.sort((a, b) => byName(a.node, b.node)).flatMap(toInstances),
  }
}

const byName = (a: ConsulNode, b: ConsulNode): number =>
  a.name < b.name ? -1 : Number(a.name > b.name)

/**
 * By member name. The node of a host has the host's name. A node that was restarted is one node, and
 * two live ones with one name use their ids.
 */
const toNodes = ({ catalog, listing }: ConsulSources): Map<string, ConsulNode> => {
  const hostNames = new Map(listing.hosts.map(({ member, name }) => [member, name]))
  const present = catalog.members
    .filter(({ status }) => status !== 'left')
    .map((member) => ({ ...member, name: hostNames.get(member.id) ?? member.name }))
  const liveCounts = new Map<string, number>()
  for (const { name, status } of present)
    if (status === 'alive') liveCounts.set(name, (liveCounts.get(name) ?? 0) + 1)
  const byName = new Map<string, ConsulNode>()
  const byMember = new Map<string, string>()
  for (const member of present) {
    const isAlive = member.status === 'alive'
    const name = isAlive && (liveCounts.get(member.name) ?? 0) > 1 ? member.id : member.name
    if (isAlive || !byName.has(name)) byName.set(name, { id: toUuid(name), name, member })
    byMember.set(member.id, name)
  }
  return new Map(
    [...byMember].flatMap(([id, name]) => {
      const node = byName.get(name)
      return node ? [[id, node]] : []
    }),
  )
}

const toUuid = (name: string): string =>
  createHash('sha256')
    .update(name)
    .digest('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5')

/** An instance has one port, so each further one makes a service of its own, such as `web-9090`. */
const toInstances = ({ targets, ...workload }: Workload): ConsulInstance[] => {
  const [first, ...others] = targets
  const plainTags = [...workload.tags.filter((tag) => !tag.startsWith('traefik.')), NOT_FOR_TRAEFIK]
  if (!first) return [{ ...workload, port: 0, ...(!isRouted(workload) && { tags: plainTags }) }]
  return [
    { ...workload, ...first.at },
    ...others.map(({ port, at }) => ({
      ...workload,
      ...at,
      id: `${workload.id}-${port}`,
      name: `${workload.name}-${port}`,
      tags: plainTags,
    })),
  ]
}

/** Its labels may name the port for Traefik. */
const isRouted = ({ tags }: Pick<Workload, 'tags'>): boolean =>
  tags.some((tag) => tag.startsWith('traefik.'))

const toTags = (labels: Readonly<Record<string, string>>): string[] =>
  Object.entries(labels).map(([key, value]) => (value ? `${key}=${value}` : key))

const listRoles = (
  { catalog, nodeAddresses, roleDetails }: ConsulSources,
  nodes: ReadonlyMap<string, ConsulNode>,
  client: ConsulClient,
): Workload[] => {
  /** Where no port is remapped. A replica resolves the node's name to an address of its own network. */
  const directAddress = (service: NodeInfo): string | undefined => {
    if (client.type === 'outside' || !nodeAddresses.has(service.id)) return undefined
    const address = nodeAddresses.get(service.id)
    if (client.type === 'replica') return nodeDnsNames(catalog.services).get(service)?.[0]
    return address === service.service_ip ? undefined : address
  }
  return catalog.services.flatMap((service): Workload[] => {
    const node = nodes.get(service.id)
    if (!node) return []
    const direct = directAddress(service)
    const address = direct ?? service.service_ip
    const targets = servicePorts(service, { nodePorts: parseNodePorts(node.member) })
      .filter(({ protocol }) => protocol === 'tcp')
      .map(({ container: port, published: [published = port] }) => ({
        port,
        at: { address, port: direct ? port : published },
      }))
    const hasDetails = DETAILS_TAG in node.member.tags
    const details = hasDetails ? roleDetails.get(service.id) : undefined
    for (const port of (direct && details?.ports) || []) {
      if (!targets.some((target) => target.port === port))
        targets.push({ port, at: { address, port } })
    }
    // Labels that have not arrived yet may keep Traefik away, or ask for a password.
    const tags = hasDetails && !details ? [NOT_FOR_TRAEFIK] : toTags(details?.labels ?? {})
    // The node of a host is a node, but offers no service.
    if (service.role === 'host' && targets.length === 0) return []
    const name = toConsulName(service.role)
    return [{ id: node.name, name, node, address, targets, tags, meta: { role: service.role } }]
  })
}

const listReplicas = (
  sources: ConsulSources,
  nodes: ReadonlyMap<string, ConsulNode>,
  client: ConsulClient,
): Workload[] =>
  listServiceEntries(sources.listing).flatMap(({ service, replicas }) => {
    const name = consulServiceName(service)
    const locate = createLocator(service, sources, client)
    const tags = toTags(service.labels)
    return replicas.flatMap((entry): Workload[] => {
      const { instance, health, reason, number } = entry.replica
      const [node, location] = [nodes.get(entry.host?.member ?? ''), locate(entry)]
      if (!node || !location || health === 'done') return []
      const meta = { project: service.project, service: service.name, number: `${number}` }
      const failure =
        health === 'ready' ? {} : { failure: reason ? `${health}: ${reason}` : health }
      return [{ id: `${name}-${instance}`, name, node, ...location, tags, meta, ...failure }]
    })
  })

/** Returns a function that is undefined for a replica which the client cannot reach. */
const createLocator = (
  service: CatalogService,
  { listing, replicaAddresses }: ConsulSources,
  client: ConsulClient,
) => {
  const ports = service.ports.filter(({ protocol }) => protocol === 'tcp')
  const own = client.type === 'replica' && listing.services.find(({ id }) => id === client.service)
  const networks = client.type === 'outside' ? service.networks : own ? own.networks : []
  return ({ replica, host }: ReplicaEntry): Pick<Workload, 'address' | 'targets'> | undefined => {
    const proxied = client.type === 'local' ? replicaAddresses[replica.id] : undefined
    const address = proxied ?? addressOn(replica, [...networks, HOST_NETWORK])
    if (address === undefined) return undefined
    const hostAddress = client.type === 'outside' ? host?.address : undefined
    const targets = ports.map(({ number: port, published }) => ({
      port,
      at: hostAddress && published ? { address: hostAddress, port: published } : { address, port },
    }))
    return { address, targets }
  }
}
