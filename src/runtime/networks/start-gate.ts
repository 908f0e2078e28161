// What a replica's networks must offer before its container is created, and before it starts. Pure.
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { LABEL } from '../labels.ts'
import type { TaskDependency } from '../reconciler/task.ts'
import type { Replica } from '../replicas/rollout.ts'
import { ipv4Addresses, occupiedAddresses } from './held-addresses.ts'
import type { ContainerAddresses, LeaseRequest } from './leases.ts'
import { isAttached, type NetworkPlan } from './plan-networks.ts'

/** The router may report a problem that is passing, or that has nothing to do with this replica. */
export const ROUTER_PROBLEM_GRACE_MS = 10_000
export const ROUTER_TIMEOUT_MS = 60_000

const waitFor = (
  description: string,
  blocks: TaskDependency['blocks'],
  failure?: string,
): TaskDependency => ({ type: 'external', description, blocks, ...(failure && { failure }) })

/** Each of its networks must exist as desired, and have an address for it. */
export const awaitNetworks = (
  { spec }: Replica,
  { request, addresses }: { request: LeaseRequest; addresses: ContainerAddresses },
  pending: NetworkPlan['pending'],
): TaskDependency[] =>
  (spec.networking?.attachments ?? []).flatMap(({ network: { name, scope } }) => {
    if (pending.has(name)) return waitFor(`network ${name}`, 'every-start', pending.get(name))
    if (scope === 'host' || addresses[name]) return []
    return waitFor(`an address on network ${name}`, 'every-start', request.networks[name]?.problem)
  })

/** A container that is being removed may still have the address that a service has taken over. */
export const awaitFreeAddresses = (
  { id }: Replica,
  addresses: ContainerAddresses,
  containers: readonly ContainerSummary[],
): TaskDependency[] =>
  containers
    .filter((other) => isAttached(other) && LABEL.replica in other.Labels)
    .filter(({ Labels }) => Labels[LABEL.replica] !== id)
    .flatMap(({ Names, Labels, NetworkSettings }) => {
      const taken = occupiedAddresses(Labels, NetworkSettings.Networks)
      const address = ipv4Addresses(addresses).find((ipv4) => taken.includes(ipv4))
      return address ? waitFor(`${Names[0]?.slice(1)} to release ${address}`, 'start') : []
    })

/** A program that started before the router knew it would find none of its peers' names. */
export const awaitRouter = (waitedMs: number, problem: string | undefined): TaskDependency => {
  const isOverdue = waitedMs >= (problem ? ROUTER_PROBLEM_GRACE_MS : ROUTER_TIMEOUT_MS)
  const failure = `the router of its host is not ready: ${problem ?? 'see serfnode status'}`
  return waitFor('the router', 'start', isOverdue ? failure : undefined)
}
