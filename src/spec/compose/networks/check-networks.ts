// Finds what is wrong with a project's network keys. Compose leaves most of it to the engine, which
// refuses it when half the project has started.
import { fixedPort } from '../../service/host-ports.ts'
import type { ComposeProject, ComposeService } from '../model.ts'
import { type Finding, findIf, under } from '../parse/context.ts'
import { replicaCount } from '../placement.ts'
import { checkAddresses, checkMacAddress, findAttachmentProblems } from './check-attachments.ts'
import { findSubnetProblems, findUnusedRanges } from './check-subnets.ts'
import type { ExistingNetworks } from './network-definition.ts'
import { portPublisher, toAttachments, toNamespaces } from './networking.ts'

export const findNetworkProblems = (
  project: ComposeProject,
  enabled: ComposeProject['services'],
): Finding[] => [
  ...findSubnetProblems(project),
  ...findAttachmentProblems(project),
  ...inEachService(project, (service) => [
    ...checkMacAddress(service),
    ...checkAddresses('dns', service.dns),
    ...findScopedHostIps(service),
    ...findModeConflicts(service),
    ...findUnfitOwners(service, enabled),
  ]),
]

/** What depends on the networks' scopes. `findNetworkProblems` must have found nothing. */
export const findScopeProblems = (project: ComposeProject, existing: ExistingNetworks): Finding[] =>
  inEachService(project, (service) => {
    const { ports = [], network_mode: mode } = service
    const port = ports.find(({ published }) => fixedPort(published))
    const isByEngine = portPublisher(toAttachments(project, service, existing)) === 'engine'
    return findIf(
      port && isByEngine && replicaCount(service) > 1 && mode !== 'host' && mode !== 'none',
      ['ports'],
      `only one replica can publish ${port?.published} without a network that spans hosts; put the service on one that is not internal, such as default`,
    )
  })

/** Docker's resolver asks three servers, and the first is the router. */
const MAX_DNS_SERVERS = 2

/** What runs, but not quite as written. `findNetworkProblems` must have found nothing. */
export const findNetworkWarnings = (
  project: ComposeProject,
  existing: ExistingNetworks,
): Finding[] => [...findServiceWarnings(project, existing), ...findUnusedRanges(project, existing)]

const findServiceWarnings = (project: ComposeProject, existing: ExistingNetworks): Finding[] =>
  inEachService(project, (service) => {
    const { dns = [], dns_opt = [], network_mode: mode } = service
    const attachments = toAttachments(project, service, existing)
    const isRouted = attachments.some(({ network }) => network.scope === 'cluster')
    const unused = dns.slice(MAX_DNS_SERVERS).join(', ')
    const ndots = dns_opt.find((option) => /^ndots:0*[1-9]/.test(option))
    return [
      ...findIf(
        unused && isRouted,
        ['dns'],
        `only the first ${MAX_DNS_SERVERS} servers are asked, and not ${unused}`,
      ),
      ...findIf(
        ndots && isRouted,
        ['dns_opt'],
        `${ndots} is left out, because Docker would then not resolve the names of services; programs that use glibc also take it from the variable RES_OPTIONS=${ndots}`,
      ),
      ...LINK_KEYS.flatMap((key) =>
        findIf(
          service[key] && (mode === 'host' || mode === 'none'),
          [key],
          `gives no names with network_mode: ${mode}`,
        ),
      ),
    ]
  })

const inEachService = (
  { services }: ComposeProject,
  check: (service: ComposeService) => Finding[],
): Finding[] =>
  Object.entries(services).flatMap(([name, service]) => under(['services', name], check(service)))

const LINK_KEYS = ['links', 'external_links'] as const

/** The engine refuses these for a container that joins the network namespace of another. */
const OWNER_KEYS = [
  'dns',
  'expose',
  'extra_hosts',
  'hostname',
  'mac_address',
  'ports',
  ...LINK_KEYS,
] as const

const findScopedHostIps = ({ ports = [] }: ComposeService): Finding[] =>
  [...new Set(ports.map(({ host_ip }) => host_ip))].flatMap((address) =>
    findIf(
      address?.includes('%'),
      ['ports'],
      `found "${address}", expected an IP address without an interface`,
    ),
  )

const findModeConflicts = (service: ComposeService): Finding[] => {
  const { network_mode: mode, mac_address } = service
  const conflict = `cannot be combined with network_mode: ${mode}`
  const owner = toNamespaces(service).network
  if (owner === undefined)
    return findIf(mac_address && mode === 'host', ['mac_address'], `${conflict}; remove it`)
  return OWNER_KEYS.flatMap((key) =>
    findIf(service[key], [key], `${conflict}; move it to ${owner}`),
  )
}

const findUnfitOwners = (
  service: ComposeService,
  services: ComposeProject['services'],
): Finding[] =>
  Object.entries(toNamespaces(service)).flatMap(([kind, name = '']) => {
    const path = [kind === 'network' ? 'network_mode' : kind]
    const owner = Object.hasOwn(services, name) ? services[name] : undefined
    if (!owner) return { path, message: `"${name}" is not an enabled service of this project` }
    return [
      ...findIf(
        isGlobal(service) !== isGlobal(owner),
        path,
        `runs on the host of ${name}, so both or neither must have deploy.mode: global`,
      ),
      ...findIf(
        replicaCount(owner) === 0 && replicaCount(service) > 0,
        path,
        `${name} has no replica to join; give it one`,
      ),
    ]
  })

const isGlobal = ({ deploy }: ComposeService): boolean => deploy?.mode === 'global'
