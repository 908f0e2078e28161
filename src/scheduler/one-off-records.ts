// A one-off container needs its networks even if its service is not deployed, or is deployed with
// other ones. Its host therefore stores a service of its own for it: one without replicas, which
// users are not shown. One-offs with the same network settings share that record.
import type { Table } from '../cluster/store/table.ts'
import { stableHash } from '../lib/hash.ts'
import { toServiceKey } from '../lib/replica-key.ts'
import type { NetworkAttachment } from '../spec/service/networking.ts'
import { DEFAULT_PLACEMENT, isOneOffSpec, type ServiceSpec } from '../spec/service/service-spec.ts'
import { clusterNetworks } from './addresses/cluster-networks.ts'
import { withNetworks } from './addresses/plan-edits.ts'
import { SchedulerError } from './desired-state.ts'
import type { ServiceEdit } from './state.ts'
import type { ClusterView } from './view.ts'
import { writeEdits } from './write-edits.ts'

export type OneOffSettings = {
  project: string
  service: string
  spec: ServiceSpec
  usesAliases: boolean
}

/**
 * Stores the record unless it exists, and returns its service name. Throws SchedulerError or
 * AddressError.
 */
export const storeOneOffRecord = (
  table: Table,
  { self, state, unknownProjects }: ClusterView,
  settings: OneOffSettings,
): string => {
  const { project, service } = settings
  // With this record the project would be known, and every replica without a record be removed.
  if (unknownProjects?.includes(project)) {
    const reason = `this host has containers of ${project}, but its node has no record of them`
    const message = `cannot run ${project}/${service}: ${reason}`
    throw new SchedulerError('conflict', message, {
      steps: [{ text: 'first run', command: 'serfnode up' }],
    })
  }
  const spec = toRecordSpec(settings)
  const name = `one-off.${stableHash([self, spec.version]).slice(0, 12)}`
  const serviceKey = toServiceKey(project, name)
  const current = state.services.get(serviceKey)
  if (current && !current.deleting) return name
  const edit: ServiceEdit = [serviceKey, { spec, home: self, converged: true }]
  // Changing a network would replace the containers of running services. That is for `up` to do.
  writeEdits(table, self, withNetworks([edit], state, { clock: table.now(), mayRedefine: false }))
  return name
}

/**
 * Deletes those of the records, which no container uses, whose networks all have a service. As in
 * Compose, any other network stays until `down`.
 */
export const dropOneOffRecords = (
  table: Table,
  { self, state }: ClusterView,
  unused: readonly string[],
): boolean => {
  const networks = clusterNetworks(state.services)
  const hasService = (name: string): boolean =>
    networks.get(name)?.users.some(({ service }) => !isOneOffSpec(service.spec)) ?? false
  const edits = unused.flatMap((serviceKey): ServiceEdit[] => {
    const record = state.services.get(serviceKey)
    if (record?.home !== self || record.deleting) return []
    const isRedundant = record.isAbandoned || Object.keys(record.networks ?? {}).every(hasService)
    return isRedundant ? [[serviceKey, { ...record, deleting: true }]] : []
  })
  writeEdits(table, self, edits)
  return edits.length > 0
}

/** Has only what decides on addresses and names, so no secret of the container is stored. */
const toRecordSpec = ({ service, spec, usesAliases }: OneOffSettings): ServiceSpec => {
  const { attachments = [], links = [], external_links } = spec.networking ?? {}
  const { Hostname } = spec.container
  const { Dns } = spec.host
  const settings = {
    one_off_of: service,
    container: { Image: '', ...(Hostname && { Hostname }) },
    host: { ...(Dns && { Dns }) },
    networking: {
      attachments: attachments.map((attachment) => ({
        ...withoutIdentity(attachment),
        aliases: usesAliases ? [service, ...attachment.aliases] : [],
      })),
      addressing: 'dnsrr' as const,
      ports: [],
      links,
      ...(external_links && { external_links }),
    },
  }
  return { ...NO_CONTAINERS, ...settings, version: stableHash(settings) }
}

/** The service's fixed addresses, and its name in other projects, stay with its replicas. */
const withoutIdentity = (attachment: NetworkAttachment): NetworkAttachment => {
  const { ipv4_address: _ipv4, ipv6_address: _ipv6, mac_address: _mac, ...rest } = attachment
  return { ...rest, is_default: false }
}

const NO_CONTAINERS = {
  replicas: 0,
  image: '',
  image_id: '',
  image_mark: '',
  placement: DEFAULT_PLACEMENT,
  files: [],
  listens: [],
  exposes: [],
  has_udp: false,
  ports: [],
  networks: [],
  aliases: [],
  needs: [],
  restart: { policy: 'no' },
  in_place: true,
} as const satisfies Partial<ServiceSpec>
