// Converts a Compose service to the ServiceSpec that hosts store and run.

import { sharedService } from '../keys/key.ts'
import {
  hasFixedAddress,
  type ServiceNetworking,
  withoutSubnetPool,
} from '../service/networking.ts'
import type { ServiceSpec } from '../service/service-spec.ts'
import { assembleSpec, holdsData, type ServiceInputs } from './assemble-spec.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import type { ExistingNetworks } from './networks/network-definition.ts'
import { portPublisher, toAttachments, toNamespaces, toNetworking } from './networks/networking.ts'
import { toServicePort } from './networks/ports.ts'
import { replicaCount } from './placement.ts'
import { withRoutedPorts } from './route-ports.ts'

export type { ServiceImageInfo } from './assemble-spec.ts'

type NetworkInputs = {
  existingNetworks?: ExistingNetworks
  /** The services of the profiles that are off. */
  inactiveServices?: ComposeProject['services']
}

/** Builds what a host needs to run the replicas of the service `name`. */
export const toServiceSpec = (
  project: ComposeProject,
  name: string,
  { existingNetworks = new Map(), inactiveServices, ...inputs }: ServiceInputs & NetworkInputs,
): ServiceSpec => {
  const service = withPortsExposed(project.services[name] ?? {})
  const attachments = toAttachments(project, service, existingNetworks)
  const networking = toNetworking(name, service, {
    attachments,
    holdsData: holdsData(project, service, inputs.image),
  })
  const enginePorts = portPublisher(attachments) === 'engine' ? (service.ports ?? []) : []
  const isJoined = Object.values(project.services).some((other) =>
    Object.values(toNamespaces(other)).includes(name),
  )
  const lendsNetwork = Object.values({ ...inactiveServices, ...project.services }).some(
    (other) => toNamespaces(other).network === name,
  )
  const spec = assembleSpec(project, name, service, inputs, {
    enginePorts,
    engineLinks: namedNetwork(service) ? toEngineLinks(project, networking) : [],
    networks: [],
    resources: hostBoundNetworking(service, networking),
    isExclusive: enginePorts.length > 0 || isJoined || hasExclusiveEndpoint(service, networking),
    fingerprint: { ...networking, attachments: attachments.map(withoutSubnetPool) },
  })
  return {
    ...withRoutedPorts(service, spec),
    networking,
    // The ports may be those of a service that joins it, which starts only once this one is ready.
    ...(lendsNetwork && { listens: [] }),
    ports: networking.ports
      .filter(({ protocol }) => protocol === 'tcp')
      .map(({ target, published, address }) =>
        toServicePort({ target, published, host_ip: address }),
      ),
  }
}

/** As in Compose. Proxies that read the Docker socket look for a container's exposed ports. */
const withPortsExposed = (service: ComposeService): ComposeService => {
  const { expose = [], ports = [] } = service
  const targets = ports.map(({ target, protocol }) => `${target}/${protocol}`)
  return targets.length > 0 ? { ...service, expose: [...expose, ...targets] } : service
}

const hasExclusiveEndpoint = (
  { network_mode, mac_address }: ComposeService,
  { addressing, attachments, namespaces }: ServiceNetworking,
): boolean =>
  addressing === 'direct' ||
  namespaces !== undefined ||
  network_mode === 'host' ||
  network_mode === 'none' ||
  mac_address !== undefined ||
  attachments.some((attachment) => hasFixedAddress(attachment) || attachment.mac_address)

/** `bridge`, or another network of the engine that `network_mode` names. */
const namedNetwork = ({ network_mode: mode }: ComposeService): string | undefined =>
  mode === 'host' || mode === 'none' || sharedService(mode) ? undefined : mode

/** Docker's default bridge has no names but those of links. */
const toEngineLinks = (
  project: ComposeProject,
  { links, external_links = [] }: ServiceNetworking,
): string[] => [
  ...links.flatMap(({ service, alias }) => {
    const target = project.services[service] ?? {}
    return Array.from({ length: replicaCount(target) }, (_, index) => {
      const name = target.container_name ?? `${project.name}-${service}-${index + 1}`
      return `${name}:${alias}`
    })
  }),
  ...external_links.map(({ container, alias }) => `${container}:${alias}`),
]

const hostBoundNetworking = (
  service: ComposeService,
  { attachments }: ServiceNetworking,
): string[] => {
  if (service.network_mode === 'host') return ['network']
  if (namedNetwork(service)) return [`network ${service.network_mode}`]
  return attachments.flatMap((attachment) => {
    const { name, scope } = attachment.network
    if (scope === 'host') return `network ${name}`
    return hasFixedAddress(attachment) ? `fixed address on ${name}` : []
  })
}
