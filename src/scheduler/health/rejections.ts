// A replica that fails for a reason of its host is evicted, and the host remembers that as a
// rejection of the service. No replica moves to a host with one, so each host is tried once.

import { replicaService } from '../../lib/replica-key.ts'
import type { ReplicaFailure } from '../../runtime/replicas/replica-report.ts'
import { describeHostFault } from '../../spec/task/host-fault.ts'
import type { Claimant } from '../claim-precedence.ts'
import {
  type Claim,
  type ClusterState,
  type HostRecord,
  type ServiceRecord,
  serviceRevision,
} from '../state.ts'
import type { Rejection, Rejections } from './records.ts'

const REJECTED = 'could not start it: '
const REJECTION_TTL_MS = 10 * 60_000

type HostFailure = ReplicaFailure & { hostFault: string }

/** Why the claim's host cannot run the service's current version, if that is the host's fault. */
export const findHostFailure = (claim: Claim, { spec }: ServiceRecord): HostFailure | undefined => {
  const { trouble, hostFault } = claim.report ?? {}
  if (hostFault === undefined || claim.phase === 'releasing') return undefined
  return trouble?.version === spec.version ? { ...trouble, hostFault } : undefined
}

/** The reason to evict a claim, worded to follow the host's name. */
export const checkHostFailure = (claim: Claim, service: ServiceRecord): string | undefined => {
  const failure = findHostFailure(claim, service)
  if (!failure) return undefined
  return `${REJECTED}${describeHostFault(failure.hostFault)}`
}

/** The claim is evicted because of its host's failure, which is then not one of the service. */
export const isRejected = (claimant: Claimant | undefined): boolean =>
  claimant?.eviction?.code === 'rejected'

/** Why a host has rejected a service, worded to follow the host's name. */
export const checkRejection = (
  { serviceKey, service }: { serviceKey: string; service: ServiceRecord },
  hostId: string,
  state: ClusterState,
): string | undefined => {
  const rejection = state.hosts.get(hostId)?.rejections?.[serviceKey]
  const holds = rejection && isCurrent(rejection, service)
  return holds ? `${REJECTED}${rejection.reason}` : undefined
}

const isCurrent = ({ version, revision }: Rejection, service: ServiceRecord): boolean =>
  version === service.spec.version && revision === serviceRevision(service)

/** This host's next rejections. `clock` is in Unix ms. */
export const advanceRejections = (
  previous: Rejections,
  host: HostRecord,
  state: ClusterState,
  clock: number,
): Rejections => {
  const next: Record<string, Rejection> = {}
  const keep = (serviceKey: string, rejection: Rejection): void => {
    const isObservable = rejection.isObservable || showsFault(host, rejection.fault)
    next[serviceKey] = { ...rejection, isObservable }
  }
  for (const [serviceKey, rejection] of Object.entries(previous)) {
    const service = state.services.get(serviceKey)
    if (!service || !isCurrent(rejection, service)) continue
    const isOver =
      (rejection.isObservable && !showsFault(host, rejection.fault)) ||
      (Math.abs(clock - rejection.at) >= REJECTION_TTL_MS && !failsAnywhere(serviceKey, state))
    if (!isOver) keep(serviceKey, rejection)
  }
  for (const [key, claim] of Object.entries(host.claims)) {
    const serviceKey = replicaService(key)
    const service = state.services.get(serviceKey)
    const failure = service && findHostFailure(claim, service)
    if (!failure || next[serviceKey]) continue
    const { version, reason, hostFault: fault } = failure
    const revision = serviceRevision(service)
    keep(serviceKey, { version, revision, fault, reason, at: clock, isObservable: false })
  }
  return next
}

const showsFault = ({ diskWarnings = [], fetching }: HostRecord, fault: string): boolean =>
  (fault === 'disk' && diskWarnings.length > 0) || (fault === 'image' && fetching.length > 0)

/** Otherwise a replica that no host can start would try them all again at each expiry. */
const failsAnywhere = (serviceKey: string, { hosts }: ClusterState): boolean =>
  [...hosts.values()].some(({ claims }) =>
    Object.entries(claims).some(
      ([key, { report }]) => replicaService(key) === serviceKey && report?.hostFault !== undefined,
    ),
  )
