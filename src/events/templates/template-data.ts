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
  /** The number to connect to, by that on which the service listens: `80`, `53/udp`. */
  ports: Readonly<Record<string, string>>
  tags: Readonly<Record<string, string>>
  leader: boolean
}

/** What a template is filled with. */
export type TemplateData = {
  /** The members of each role whose service is up, the oldest first. */
  roles: Readonly<Record<string, readonly TemplateMember[]>>
  /** Who leads each role. */
  leaders: Readonly<Record<string, TemplateMember>>
  /** The values of the store, by key. */
  kv: Readonly<Record<string, string>>
  /** This node. */
  self: Readonly<{ name: string; role: string; address: string; host: string }>
}

/** `ips`: where this node reaches each port of a member under its own number; absent: at its service. */
export type TemplateSource = Pick<CatalogSnapshot, 'services' | 'members'> & {
  ips?: ReadonlyMap<string, string>
  kv?: readonly { key: string; value: string }[]
}

export const templateData = (
  snapshot: TemplateSource,
  self: TemplateData['self'],
): TemplateData => {
  const tags = new Map(snapshot.members.map((member) => [member.id, member.tags]))
  const leading = new Map(listLeaders(snapshot).map(({ role, service }) => [role, service]))
  const shown = (service: NodeInfo): TemplateMember => {
    const { id, name, role, service_ip, ports } = service
    const address = snapshot.ips?.get(id) ?? service_ip
    return {
      id,
      name,
      role,
      address,
      ports: portsOf(ports, address !== service_ip),
      tags: tags.get(id) ?? {},
      leader: leading.get(role) === service,
    }
  }
  const roles = [...groupByRole(snapshot.services)]
  return {
    roles: Object.fromEntries(roles.map(([role, list]) => [role, list.map(shown)])),
    leaders: Object.fromEntries([...leading].map(([role, service]) => [role, shown(service)])),
    kv: Object.fromEntries((snapshot.kv ?? []).map(({ key, value }) => [key, value])),
    self,
  }
}

const portsOf = (ports: Ports, areOwn: boolean): Record<string, string> =>
  Object.fromEntries(
    Object.entries(ports).flatMap(([key, [outside]]) => {
      const port = areOwn ? key.split('/')[0] : outside
      return port === undefined ? [] : [[key.replace('/tcp', ''), port]]
    }),
  )
