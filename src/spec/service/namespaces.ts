// `service:NAME` in `network_mode`, `pid` and `ipc`. A service that names another is a joiner, and
// the other is the owner of the namespace. As in Compose, every joiner uses the owner's replica 1.
import type { ServiceSpec } from './service-spec.ts'

export const NAMESPACE_KINDS = ['network', 'pid', 'ipc'] as const

/** The names of the services whose namespaces this one joins. The mount of a replicated volume ends with its container too. */
export const namespaceOwners = ({
  networking,
  replicated = [],
}: Pick<ServiceSpec, 'networking' | 'replicated'>): string[] => [
  ...new Set(NAMESPACE_KINDS.flatMap((kind) => networking?.namespaces?.[kind] ?? [])),
  ...replicated.map(({ service }) => service),
]

/** Whether going from `spec` to `other` would take the service off its owner's network. */
export const leavesOwnersNetwork = (spec: ServiceSpec, other: ServiceSpec): boolean =>
  spec.networking?.namespaces?.network !== undefined &&
  other.networking?.namespaces?.network === undefined
