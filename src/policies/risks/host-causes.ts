// Why the remaining hosts could not run a unit, even if they had its data.

import { checkNetworks } from '../../scheduler/addresses/host-fit.ts'
import { listSpecs } from '../../scheduler/custody/data-unit.ts'
import { checkConstraints, checkPlacementConstraints, isDrained } from '../../scheduler/filters.ts'
import { checkUnitCapacity } from '../../scheduler/groups/place-group.ts'
import { isDown, quorumMargin } from '../../scheduler/liveness.ts'
import { checkPaths } from '../../scheduler/mounted-paths.ts'
import { computeLoads } from '../../scheduler/scoring.ts'
import type { HostRecord, ServiceRecord } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import {
  bindsOthersToQuorum,
  needsQuorum,
  type PlacementConstraint,
} from '../../spec/service/service-spec.ts'
import { constraintCapability, selectsHosts } from '../../spec/versions/capabilities.ts'
import type { RiskCause, StrandedUnit } from './cause.ts'
import { findResourceCauses } from './resource-causes.ts'

type Candidate = { hostId: string; host: HostRecord; state: ClusterView['state'] }

export const listLiveHosts = ({ state, liveness }: ClusterView): string[] =>
  [...state.hosts.keys()].filter((id) => !isDown(liveness.get(id))).sort()

/** The causes on the host that needs the fewest changes. Empty if one fits. */
export const findHostCauses = (
  unit: StrandedUnit,
  hostIds: readonly string[] = listLiveHosts(unit.after),
): RiskCause[] => {
  const { state, liveness } = unit.after
  const [fewest = []] = hostIds
    .flatMap((hostId) => {
      const host = state.hosts.get(hostId)
      return host ? [checkCandidate(unit, { hostId, host, state })] : []
    })
    .sort((a, b) => a.length - b.length)
  const specs = listSpecs(state, unit.serviceKeys)
  const lacksQuorum =
    quorumMargin(liveness) <= 0 && (specs.some(bindsOthersToQuorum) || specs.every(needsQuorum))
  return lacksQuorum ? [...fewest, { code: 'quorum' }] : fewest
}

const checkCandidate = (unit: StrandedUnit, candidate: Candidate): RiskCause[] => {
  const { hostId, host, state } = candidate
  const causes: RiskCause[] = unit.serviceKeys.flatMap((source) => {
    const service = state.services.get(source)
    if (!service || checkConstraints(service, hostId, state) === undefined) return []
    const mismatches = findMismatches(service, candidate)
    // A file that selects this host says that it has what the service uses.
    const isSelected =
      selectsHosts(service.spec) && mismatches.every(({ code }) => code !== 'constraint')
    const hasResources = isSelected && !checkPaths(service.spec, hostId, state)
    return [...(hasResources ? [] : findResourceCauses(source, state)), ...mismatches].map(
      (cause) => ({ ...cause, source }),
    )
  })
  if (isDrained(state, hostId)) causes.push({ code: 'drained', subject: host.name })
  if (lacksRoom(unit, candidate)) causes.push({ code: 'capacity', subject: host.name })
  return causes
}

const findMismatches = ({ spec }: ServiceRecord, candidate: Candidate): RiskCause[] => {
  const { host, state } = candidate
  const { constraints, arch = host.arch } = spec.placement
  const causes = constraints
    .filter((constraint) => checkPlacementConstraints([constraint], candidate))
    .map((constraint) => toConstraintCause(constraint, host))
  if (arch !== host.arch) causes.push({ code: 'architecture', subject: arch })
  const collision = checkNetworks(spec, host, state)
  if (collision) causes.push({ code: 'other', subject: `${host.name} ${collision}` })
  return causes
}

/** `up` adds constraints of its own, which the user cannot remove. */
const toConstraintCause = (constraint: PlacementConstraint, host: HostRecord): RiskCause => {
  const { key, is, value } = constraint
  if (constraintCapability(constraint)) return { code: 'old-host', subject: host.name }
  if (key === 'node.platform.arch' && is) return { code: 'architecture', subject: value }
  return { code: 'constraint', subject: `${key} ${is ? '==' : '!='} ${value}` }
}

/** The replicas that fail over at once have taken their share by then. */
const lacksRoom = ({ serviceKeys, after }: StrandedUnit, { hostId, host }: Candidate): boolean => {
  if (listSpecs(after.state, serviceKeys).every(({ placement: p }) => p.memory + p.cpus === 0))
    return false
  const movable = after.slots.filter(({ serviceKey }) => serviceKeys.includes(serviceKey))
  const loads = computeLoads(after.slots)
  for (const each of after.slots) if (each.target) loads.add(each.target.host, each)
  const [slot] = movable
  const unit = slot && { slot, members: movable, movable, currentHosts: [] }
  return unit !== undefined && checkUnitCapacity(unit, hostId, host, loads) !== undefined
}
