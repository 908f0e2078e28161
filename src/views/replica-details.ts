// What runs for a replica, as opposed to what is to run: during an update or a move the two differ.

import type { InferReadonly } from '../lib/described-schemas.ts'
import { toServiceKey } from '../lib/replica-key.ts'
import type { OpenPort } from '../runtime/ports/port-status.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import { type DependencyChecker, formatDependency } from '../scheduler/dependencies.ts'
import type { LivenessMap } from '../scheduler/liveness.ts'
import type { Slot } from '../scheduler/slots.ts'
import type { ServiceRecord } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { boundHostPorts, canPublish, formatHostPort } from '../spec/service/host-ports.ts'
import { copiesUsedOn } from '../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'
import { listAwaitedMembers } from './member-view.ts'
import { referToRelease } from './release-reference.ts'
import type { ReplicaSchema } from './schema/placement.ts'
import type { ServiceView } from './service-view.ts'

/** A version of a service, as people know it. */
export type VersionView = Omit<NonNullable<ReplicaDetails['pending']>, 'waiting_for'>

export type ReplicaDetails = Pick<
  InferReadonly<typeof ReplicaSchema>,
  'image' | 'version' | 'release' | 'release_name' | 'pending' | 'predecessor' | 'ports' | 'copies'
>

type ReportedContainer = Pick<ReplicaReport, 'version' | 'status'>

export type DetailsContext = {
  view: ClusterView
  dependencies: DependencyChecker
  /** They have the ports that are open on this host. */
  services: readonly ServiceView[]
}

/** `report` is the one that the view shows. */
export const toReplicaDetails = (
  slot: Slot,
  report: ReplicaReport | undefined,
  context: DetailsContext,
): ReplicaDetails => {
  const { service, serviceKey } = slot
  const { view, services } = context
  const predecessor = findPredecessor(slot, report, view.liveness)
  const last = report ?? slot.owner?.claim.report
  const container = predecessor ?? last?.predecessor ?? last
  const version = container?.version || service.spec.version
  const spec = findSpec(service, version)
  const isOutdated = version !== service.spec.version
  const image = spec?.image ?? container?.status.image ?? ''
  const { open_at: openPorts = [] } =
    services.find(({ project, name }) => toServiceKey(project, name) === serviceKey) ?? {}
  const host = predecessor?.host ?? slot.owner?.host
  const copies = spec && host ? copiesUsedOn(spec, host).flatMap(({ path }) => path ?? []) : []
  return {
    ...(copies.length > 0 && { copies }),
    ...toVersionView({ image, version }, serviceKey, view),
    ...(isOutdated && { pending: toPendingView(slot, context) }),
    ...(predecessor && { predecessor: { host: predecessor.host, status: predecessor.status } }),
    ports: [
      ...new Set([...openPorts.map(formatOpenPort), ...formatOwnPorts(spec ?? service.spec)]),
    ],
  }
}

/** An older version on the same host, or the container on the host that the replica is leaving. */
const findPredecessor = (
  { claimants }: Slot,
  shown: ReplicaReport | undefined,
  liveness: LivenessMap,
): (ReportedContainer & { host: string }) | undefined => {
  if (shown?.isReady) return undefined
  return claimants.flatMap(({ host, claim: { phase, report } }) => {
    if (!report || phase !== 'active' || liveness.get(host) !== 'up') return []
    const container = report.predecessor ?? (report !== shown && report.serves && report)
    return container ? { host, version: container.version, status: container.status } : []
  })[0]
}

const findSpec = (
  { spec, rollbackTarget, lastStable }: ServiceRecord,
  version: string,
): ServiceSpec | undefined =>
  [spec, rollbackTarget, lastStable?.spec].find((candidate) => candidate?.version === version)

const toVersionView = (
  { image, version }: Pick<ServiceSpec, 'image' | 'version'>,
  serviceKey: string,
  { state }: ClusterView,
): VersionView => ({ image, ...referToRelease(state, serviceKey, version) })

/** A host reports no wait while it holds an update back. */
const toPendingView = (
  slot: Slot,
  { view, dependencies }: DetailsContext,
): NonNullable<ReplicaDetails['pending']> => {
  const unmet = [
    ...dependencies.unmet(slot).map(formatDependency),
    ...listAwaitedMembers(slot, view),
  ]
  return {
    ...toVersionView(slot.service.spec, slot.serviceKey, view),
    ...(unmet.length > 0 && { waiting_for: unmet }),
  }
}

const formatOpenPort = ({ port, at, protocol }: OpenPort): string =>
  formatMapping(at, `${port}`, protocol ?? 'tcp')

/** The ports that only the replica's own host publishes. */
const formatOwnPorts = (spec: ServiceSpec): string[] =>
  Object.entries((canPublish(spec) && spec.host.PortBindings) || {}).flatMap(([name, bindings]) => {
    const [target = '', protocol = 'tcp'] = name.split('/')
    return boundHostPorts({ [name]: bindings })
      .map((port) => formatHostPort({ ...port, protocol: 'tcp' }))
      .map((at) => formatMapping(at, target, protocol))
  })

const formatMapping = (at: string, target: string, protocol: string): string =>
  `${at === target ? at : `${at}->${target}`}${protocol === 'tcp' ? '' : `/${protocol}`}`
