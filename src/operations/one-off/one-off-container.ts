import type { ApiBody } from '../../api/schema/components.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { LABEL } from '../../runtime/labels.ts'
import {
  type ContainerNetworks,
  commonOptions,
  withNetworks,
} from '../../runtime/networks/container-networks.ts'
import { toPortBindings } from '../../runtime/ports/port-bindings.ts'
import type { NetworkConnection } from '../../runtime/reconciler/task.ts'
import { withNamespaces } from '../../runtime/replicas/join-namespaces.ts'
import {
  type ReplicaEnvironment,
  serviceContainerBody,
} from '../../runtime/replicas/replica-container.ts'
import { namespaceOwners } from '../../spec/service/namespaces.ts'
import { isOnlyInternal, type PublishedPort } from '../../spec/service/networking.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { withSharedNetworkAliases } from '../migrations/one-off-aliases.ts'
import { SLUG_LABEL } from './one-offs.ts'

export type OneOff = {
  project: string
  service: string
  /** With the overrides of the command line. */
  spec: ServiceSpec
  /** 64 random hex digits. */
  slug: string
  name?: string | undefined
  tty: boolean
  interactive: boolean
  autoRemove: boolean
  useAliases: boolean
}

export type OneOffConnections = {
  /** By service name: the ids of the containers whose namespaces it joins. */
  owners: ReadonlyMap<string, string>
  /** Absent on the legacy network, and with a `network_mode`. */
  reservation?: ApiBody<'OneOffReservation'>
}

type OneOffContainer = {
  name: string
  body: ContainerCreate
  networks: readonly NetworkConnection[]
}

export const oneOffName = ({ name, project, service, slug }: OneOff): string =>
  name ?? `${project}-${service}-run-${slug.slice(0, 12)}`

/** A container with the service's settings that is no replica: nothing balances connections to it. */
export const oneOffContainer = (
  oneOff: OneOff,
  environment: Omit<ReplicaEnvironment, 'takenNames'>,
  { owners, reservation }: OneOffConnections = { owners: new Map() },
): OneOffContainer => {
  const { project, service, spec, slug, tty, interactive } = oneOff
  const common = serviceContainerBody(oneOff, environment)
  const PortBindings = { ...spec.host.PortBindings, ...toPortBindings(publishedPorts(spec)) }
  const published = Object.fromEntries(Object.keys(PortBindings).map((port) => [port, {}]))
  const own: ContainerCreate = {
    ...common,
    Tty: tty,
    OpenStdin: interactive,
    StdinOnce: interactive,
    ExposedPorts: { ...common.ExposedPorts, ...published },
    Labels: {
      ...common.Labels,
      'com.docker.compose.oneoff': 'True',
      [SLUG_LABEL]: slug,
      [LABEL.oneOff]: toServiceKey(project, service),
      ...(reservation && { [LABEL.reservation]: reservation.id }),
    },
    HostConfig: { ...common.HostConfig, PortBindings, AutoRemove: oneOff.autoRemove },
  }
  const body = namespaceOwners(spec).length > 0 ? withNamespaces(own, spec, owners) : own
  const connected = reservation
    ? withNetworks(body, toContainerNetworks(oneOff, reservation))
    : withoutReservation(body, oneOff)
  return { name: oneOffName(oneOff), ...connected }
}

/** The host decides on addresses and names, and the Compose file on the rest. */
const toContainerNetworks = (
  { spec }: OneOff,
  { networks, dns, host_dns_options: hostDnsOptions }: ApiBody<'OneOffReservation'>,
): ContainerNetworks => {
  const attachments = spec.networking?.attachments ?? []
  const connections = attachments.map((attachment) => {
    const { name } = attachment.network
    const { ipv4_address, ipv6_address, aliases, links } =
      networks.find((each) => each.name === name) ?? {}
    // The service's MAC address stays with its replica, like its fixed addresses.
    const { macAddress: _, ...options } = commonOptions(attachment)
    return { ...options, address: ipv4_address, address6: ipv6_address, aliases, links }
  })
  const addresses = connections.flatMap(({ name, address: ipv4, address6: ipv6 }) =>
    ipv4 === undefined ? [] : [[name, { ipv4, ...(ipv6 && { ipv6 }) }] as const],
  )
  const isInternal = isOnlyInternal(spec.networking)
  return { connections, addresses: Object.fromEntries(addresses), dns, isInternal, hostDnsOptions }
}

const withoutReservation = (
  body: ContainerCreate,
  oneOff: OneOff,
): Omit<OneOffContainer, 'name'> => {
  const { spec, useAliases } = oneOff
  return {
    body: useAliases ? withSharedNetworkAliases(body, oneOff) : body,
    networks: spec.networks.map(({ name, aliases }) => ({
      name,
      aliases: useAliases ? aliases : [],
    })),
  }
}

/** Docker publishes the ports that the cluster would publish for a replica. */
const publishedPorts = ({ networking, ports }: ServiceSpec): readonly PublishedPort[] =>
  networking?.ports ?? ports.map((port) => ({ ...port, protocol: 'tcp' }))
