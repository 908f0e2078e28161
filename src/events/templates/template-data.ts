import { listLeaders } from '../../cluster/catalog/leader.ts'
import type { NodeInfo, Ports } from '../../cluster/catalog/node-info.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
import { toReplicaInfo } from '../../cluster/catalog/replicas/replica-info.ts'
import type { CatalogReplica, ReplicaListing } from '../../cluster/catalog/replicas/schema.ts'
import {
  listServiceEntries,
  qualifiedName,
  type ServiceEntry,
} from '../../cluster/catalog/replicas/service-entries.ts'
import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'

/** A member as a template sees it. */
export type TemplateMember = {
  id: string
  name: string
  role: string
  address: string
  /** The port to connect to, by the port that the service listens on: `80`, `53/udp`. */
  ports: Readonly<Record<string, string>>
  tags: Readonly<Record<string, string>>
  leader: boolean
}

/** A replica of a Compose service as a template sees it. */
export type TemplateReplica = Pick<TemplateMember, 'id' | 'name' | 'address' | 'ports'> & {
  number: number
  host: string
  health: string
  labels: Readonly<Record<string, string>>
}

/** By `web.shop`, and by `web` in the template's own project or if only one project has that name. */
type ReplicasByService = Readonly<Record<string, readonly TemplateReplica[]>>

/** The variables of a template. */
export type TemplateData = {
  /** The members of each role whose service is up, the oldest first. */
  roles: Readonly<Record<string, readonly TemplateMember[]>>
  /** The leader of each role. */
  leaders: Readonly<Record<string, TemplateMember>>
  /** The ready replicas of each service. */
  services: ReplicasByService
  /** All replicas that have an address, ready or not. */
  replicas: ReplicasByService
  /** The values of the store, by key. */
  kv: Readonly<Record<string, string>>
  /** This node, or this replica. */
  self: Readonly<
    { name: string; host: string } & (
      | { role: string; address: string }
      | { project: string; service: string; number: number }
    )
  >
}

/**
 * `ips` has, by member id, the address at which no port is remapped. The default is `service_ip`.
 */
export type TemplateSource = Pick<CatalogSnapshot, 'services' | 'members'> & {
  ips?: ReadonlyMap<string, string>
  kv?: readonly { key: string; value: string }[]
  compose?: ComposeSource
}

type ComposeSource = {
  listing: ReplicaListing
  /** The project of the template's own service. */
  project?: string
  /** Undefined if the template's container cannot reach the replica. */
  addressOf(replica: CatalogReplica): string | undefined
}

export const templateData = (
  snapshot: TemplateSource,
  self: TemplateData['self'],
): TemplateData => {
  const tags = new Map(snapshot.members.map((member) => [member.id, member.tags]))
  const leaders = new Map(listLeaders(snapshot).map(({ role, service }) => [role, service]))
  const toMember = (service: NodeInfo): TemplateMember => {
    const { id, name, role, service_ip, ports } = service
    const address = snapshot.ips?.get(id) ?? service_ip
    return {
      id,
      name,
      role,
      address,
      ports: toTemplatePorts(ports, address !== service_ip),
      tags: tags.get(id) ?? {},
      leader: leaders.get(role) === service,
    }
  }
  const roles = [...groupByRole(snapshot.services)]
  const replicas = snapshot.compose ? listReplicas(snapshot.compose) : []
  return {
    services: Object.fromEntries(
      replicas.map(([name, all]) => [name, all.filter(({ health }) => health === 'ready')]),
    ),
    replicas: Object.fromEntries(replicas),
    roles: Object.fromEntries(roles.map(([role, members]) => [role, members.map(toMember)])),
    leaders: Object.fromEntries([...leaders].map(([role, service]) => [role, toMember(service)])),
    kv: Object.fromEntries((snapshot.kv ?? []).map(({ key, value }) => [key, value])),
    self,
  }
}

const listReplicas = ({ listing, project, addressOf }: ComposeSource) => {
  const entries = listServiceEntries(listing)
  const hasShortName = ({ service }: ServiceEntry): boolean =>
    service.project === project ||
    entries.every((other) => other.service === service || other.service.name !== service.name)
  return entries.flatMap((entry) => {
    const { service } = entry
    const replicas = entry.replicas.flatMap((each): TemplateReplica[] => {
      const address = addressOf(each.replica)
      if (address === undefined) return []
      const { id, number, host = '', health, ports, labels } = toReplicaInfo(service, each)
      const name = `${service.project}-${service.name}-${each.replica.instance}`
      return [
        { id, name, number, host, health, address, ports: toTemplatePorts(ports, true), labels },
      ]
    })
    const names = [qualifiedName(service), ...(hasShortName(entry) ? [service.name] : [])]
    return names.map((name) => [name, replicas] as const)
  })
}

const toTemplatePorts = (ports: Ports, isUnmapped: boolean): Record<string, string> =>
  Object.fromEntries(
    Object.entries(ports).flatMap(([key, [published]]) => {
      const port = isUnmapped ? key.split('/')[0] : published
      return port === undefined ? [] : [[key.replace('/tcp', ''), port]]
    }),
  )
