import { replicaService } from '../../src/lib/replica-key.ts'
import type { ContainerEndpoint } from '../../src/network/topology/topology.ts'
import type { ServiceAssignment } from '../../src/runtime/replicas/assignments.ts'
import { routedAttachments } from '../../src/spec/service/networking.ts'

/** IPv4 addresses by network name. */
export type SimulatedAddresses = Readonly<Record<string, string>>

type Containers = ReadonlyMap<string, { addresses?: SimulatedAddresses; isPrimary?: boolean }>

/** Like the real reconciler, it keeps an address while the slice has it. Undefined: it must wait. */
export const leaseAddresses = (
  key: string,
  { spec, networks = {} }: ServiceAssignment,
  containers: Containers,
): SimulatedAddresses | undefined => {
  const addresses: Record<string, string> = {}
  for (const { name } of routedAttachments(spec.networking).map(({ network }) => network)) {
    const network = networks[name]
    if (!network || network.isUnusable) return undefined
    const own = containers.get(key)?.addresses?.[name]
    const address =
      spec.networking?.addressing === 'direct' && key.endsWith('/1')
        ? network.serviceAddress.ipv4
        : (network.slice.find((each) => each === own) ??
          findUnused(network.slice, name, containers))
    if (!address) return undefined
    addresses[name] = address
  }
  return addresses
}

const findUnused = (slice: readonly string[], network: string, containers: Containers) => {
  const taken = new Set([...containers.values()].map(({ addresses }) => addresses?.[network]))
  return slice.find((address) => !taken.has(address))
}

export const toEndpoints = (containers: Containers): ContainerEndpoint[] =>
  [...containers].flatMap(([key, { addresses = {}, isPrimary }]): ContainerEndpoint | [] => {
    const entries = Object.entries(addresses).map(([name, ipv4]) => [name, { ipv4 }])
    if (entries.length === 0) return []
    const service = replicaService(key)
    return {
      id: key,
      service,
      names: [],
      state: 'ready',
      addresses: Object.fromEntries(entries),
      ...(isPrimary && { isPrimary }),
    }
  })

/** The predecessor of `shop/web/1`. */
export const drainingEndpoint = (drainId: string, isSlow = false): ContainerEndpoint => ({
  id: 'shop/web/1/old',
  service: 'shop/web',
  names: [],
  state: 'draining',
  drain: { id: drainId, isSlow },
  addresses: {},
})
