// The differences that follow from networks that span hosts. A network that stays on one host, and
// its containers, may differ from Compose's only in `Links`.
import { isDeepStrictEqual } from 'node:util'
import { toMappedIpv6 } from '../../../src/lib/ip.ts'
import type { ComposeProject, ComposeService } from '../../../src/spec/compose/model.ts'
import { canSpanHosts } from '../../../src/spec/compose/networks/network-definition.ts'
import { replicaCount } from '../../../src/spec/compose/placement.ts'
import type { KnownDifference } from './known-difference.ts'

/** An empty list is absent from a snapshot. */
const asList = (value: unknown): unknown[] => (Array.isArray(value) ? value : [])

const spansHosts = ({ networks = {} }: ComposeProject, name = ''): boolean =>
  Object.values(networks).some(
    (network) => network.name === name && !network.external && canSpanHosts(network),
  )

const isRouted = ({ networks = {} }: ComposeService, project: ComposeProject): boolean =>
  Object.keys(networks).some((key) => spansHosts(project, project.networks?.[key]?.name))

/** Whether `field` is the `setting` of an endpoint on a network that spans hosts. */
const isRoutedSetting = (field: string, setting: string, project: ComposeProject): boolean =>
  spansHosts(project, new RegExp(`^Networks\\.(.+)\\.${setting}$`).exec(field)?.[1])

const isOnlyInternal: typeof isRouted = (service, project) =>
  Object.keys(service.networks ?? {}).every((key) => project.networks?.[key]?.internal)

/** Such a container has its service's address, and so its names and ports, as under Compose. */
const holdsAddress = (service: ComposeService): boolean =>
  replicaCount(service) === 1 &&
  (Object.values(service.networks ?? {}).some((options) => options?.ipv4_address) ||
    (service.volumes ?? []).some(({ type, read_only }) => type === 'volume' && !read_only))

export const NETWORK_DIFFERENCES: readonly KnownDifference[] = [
  {
    name: 'Dns',
    covers: ({ field, compose, serfnode }, service, project) =>
      field === 'HostConfig.Dns' &&
      isRouted(service, project) &&
      isDeepStrictEqual(asList(serfnode).slice(1), [
        ...asList(compose),
        ...(isOnlyInternal(service, project) ? [toMappedIpv6(`${asList(serfnode)[0]}`)] : []),
      ]),
  },
  {
    name: 'IPAMConfig',
    covers: ({ field, compose }, _, project) =>
      compose === undefined && isRoutedSetting(field, 'IPAMConfig.IPv[46]Address', project),
  },
  {
    name: 'Aliases',
    covers: ({ field, serfnode }, service, project) =>
      serfnode === undefined &&
      isRoutedSetting(field, 'Aliases', project) &&
      !holdsAddress(service),
  },
  {
    name: 'Links',
    covers: ({ field, compose, serfnode }, _, project) => {
      if (isRoutedSetting(field, 'Links', project)) return serfnode === undefined
      const unnumbered = asList(compose).filter((link) => !/-\d+"$/.test(String(link)))
      return field.endsWith('.Links') && isDeepStrictEqual(asList(serfnode), unnumbered)
    },
  },
  {
    name: 'PortBindings',
    covers: ({ field }, service, project) =>
      field.startsWith('HostConfig.PortBindings.') &&
      isRouted(service, project) &&
      !holdsAddress(service),
  },
  {
    name: 'IPAM',
    covers: ({ object, field, compose }, _, project) => {
      const name = /^network (.+)$/.exec(object)?.[1]
      if (!field.startsWith('IPAM.Config.') || !spansHosts(project, name)) return false
      const { ipam } =
        Object.values(project.networks ?? {}).find((each) => each.name === name) ?? {}
      const written = ipam?.config?.flatMap(({ subnet, gateway, aux_addresses = {} }) => [
        ...[subnet, gateway].filter(Boolean),
        ...Object.values(aux_addresses),
      ])
      return !written?.some((value) => value === compose)
    },
  },
]
