import { listLeaders } from '../../cluster/catalog/leader.ts'
import type { NodeInfo, Ports } from '../../cluster/catalog/node-info.ts'
import { groupByRole } from '../../cluster/catalog/oldest.ts'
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

/** The variables of a template. */
export type TemplateData = {
  /** The members of each role whose service is up, the oldest first. */
  roles: Readonly<Record<string, readonly TemplateMember[]>>
  /** The leader of each role. */
  leaders: Readonly<Record<string, TemplateMember>>
  /** The values of the store, by key. */
  kv: Readonly<Record<string, string>>
  /** This node. */
  self: Readonly<{ name: string; role: string; address: string; host: string }>
}

/**
 * `ips` has, by member id, the address at which no port is remapped. The default is `service_ip`.
 */
export type TemplateSource = Pick<CatalogSnapshot, 'services' | 'members'> & {
  ips?: ReadonlyMap<string, string>
  kv?: readonly { key: string; value: string }[]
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
  return {
    roles: Object.fromEntries(roles.map(([role, members]) => [role, members.map(toMember)])),
    leaders: Object.fromEntries([...leaders].map(([role, service]) => [role, toMember(service)])),
    kv: Object.fromEntries((snapshot.kv ?? []).map(({ key, value }) => [key, value])),
    self,
  }
}

const toTemplatePorts = (ports: Ports, isUnmapped: boolean): Record<string, string> =>
  Object.fromEntries(
    Object.entries(ports).flatMap(([key, [published]]) => {
      const port = isUnmapped ? key.split('/')[0] : published
      return port === undefined ? [] : [[key.replace('/tcp', ''), port]]
    }),
  )
