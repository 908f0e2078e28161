// Up to 1.0.0, for running hosts. Builds specs for the one network that all projects share while a host
// has no Compose networks. The versions of these specs must stay what 1.0.0 computed.

import { assembleSpec, findAliases, type ServiceInputs } from '../compose/assemble-spec.ts'
import type { ComposeProject, ComposeService } from '../compose/model.ts'
import { toServicePort } from '../compose/networks/ports.ts'
import type { Finding } from '../compose/parse/context.ts'
import { replicaCount } from '../compose/placement.ts'
import { sharedService } from '../keys/key.ts'
import { SERVICE_NAME_PATTERN, type ServiceSpec } from '../service/service-spec.ts'

export const toLegacySpec = (
  project: ComposeProject,
  name: string,
  inputs: ServiceInputs,
): ServiceSpec => {
  const { network_mode: mode, ...rest } = project.services[name] ?? {}
  // With any other mode, such as `bridge`, the service joins the network that services share.
  const hasOwnMode = mode === 'host' || mode === 'none'
  const service = { ...rest, ...(hasOwnMode && { network_mode: mode }) }
  const { ports = [], expose = [] } = service
  // The proxy carries only TCP, and cannot reach a container with its own network mode.
  const enginePorts = ports.filter(({ protocol }) => hasOwnMode || protocol !== 'tcp')
  const proxied = ports.filter((port) => !enginePorts.includes(port))
  const hasUdp =
    !hasOwnMode && (enginePorts.length > 0 || expose.some((port) => /\/udp$/i.test(port)))
  const networks = externalNetworks(project, service)
  const spec = assembleSpec(project, name, service, inputs, {
    enginePorts,
    networks,
    resources: [
      ...networks.map((network) => `network ${network.name}`),
      ...(mode === 'host' ? ['network'] : []),
      ...(hasUdp ? ['UDP port'] : []),
    ],
    isExclusive: hasOwnMode || enginePorts.length > 0,
  })
  return {
    ...spec,
    listens: [...new Set([...spec.listens, ...proxied.map(({ target }) => target)])],
    has_udp: hasUdp,
    ports: proxied.map(toServicePort),
  }
}

const externalNetworks = (
  project: ComposeProject,
  { networks = {} }: ComposeService,
): ServiceSpec['networks'] =>
  Object.entries(networks).flatMap(([key, options]) => {
    const network = project.networks?.[key]
    return network?.external ? { name: network.name, aliases: options?.aliases ?? [] } : []
  })

/** What only Compose networks can run. Each message names the feature. */
export const findLegacyObstacles = (project: ComposeProject): Finding[] =>
  Object.entries(project.services).flatMap(([name, service]) => {
    const publishesUdp = service.ports?.some(
      ({ protocol, published }) => protocol !== 'tcp' && published,
    )
    const features = [
      ...(['dns', 'external_links'] as const).flatMap((key) => (service[key] ? [[key, key]] : [])),
      ...(['network_mode', 'pid', 'ipc'] as const).flatMap((key) =>
        sharedService(service[key]) ? [[key, service[key]]] : [],
      ),
      ...findAliases(project, name).flatMap((alias) =>
        SERVICE_NAME_PATTERN.test(alias) ? [] : [['networks', `the alias "${alias}"`]],
      ),
      ...(publishesUdp && replicaCount(service) > 1
        ? [['ports', 'a UDP port with several replicas']]
        : []),
    ]
    return features.map(([key = '', message = '']) => ({ path: ['services', name, key], message }))
  })
