// Keeps the records of the system project in line with the routes and the settings. Every host plans
// the edits, and so knows what prevents them, but only one writes them.
import type { Table } from '../../cluster/store/table.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { clusterNetworks } from '../../scheduler/addresses/cluster-networks.ts'
import { AddressError } from '../../scheduler/addresses/errors.ts'
import { withNetworks } from '../../scheduler/addresses/plan-edits.ts'
import { readIngressSettings } from '../../scheduler/ingress/settings.ts'
import { findPortConflict } from '../../scheduler/port-conflicts.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { proxyReportCodec } from '../../scheduler/records/kinds.ts'
import {
  type ClusterState,
  findRouteTargets,
  type ServiceEdit,
  type ServiceRecord,
} from '../../scheduler/state.ts'
import { type ClusterView, isWorking } from '../../scheduler/view.ts'
import { writeEdits } from '../../scheduler/write-edits.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { isSystemSpec, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { listSystemServices } from './system-services.ts'
import { toSystemSpec } from './system-spec.ts'

/** `isCurrent`: the records of the view have the current settings. `problem`: why they cannot. */
export type SystemProjectStatus = { isCurrent: boolean; problem?: string }

export const advanceSystemProject = (table: Table, view: ClusterView): SystemProjectStatus => {
  const { self, state } = view
  const wanted = listWantedSpecs(table, state)
  const isWriter = findWriter(view) === self
  if (isWriter) {
    writeEdits(table, self, planDeletions(wanted, state))
    removeStaleReports(table, view, wanted.size > 0)
  }
  const edits = [...wanted].flatMap(([key, spec]): ServiceEdit[] => {
    const stored = state.services.get(key)
    const isDue = !hasInputsOf(spec, stored) || (isWriter && isNewer(spec, stored))
    return isDue ? [[key, { spec, home: self }]] : []
  })
  if (edits.length === 0) return { isCurrent: true }
  const problem = findPortConflict(edits, state, INGRESS_PROJECT)
  if (problem) return { isCurrent: false, problem }
  try {
    const addressed = withNetworks(edits, state, { clock: table.now(), mayRedefine: true })
    if (isWriter) writeEdits(table, self, addressed)
    return { isCurrent: false }
  } catch (error) {
    if (error instanceof AddressError) return { isCurrent: false, problem: error.message }
    throw error
  }
}

const listWantedSpecs = (table: Table, state: ClusterState): Map<string, ServiceSpec> => {
  if (findRouteTargets(state).size === 0) return new Map()
  const services = listSystemServices(readIngressSettings(table), findSubnetPool(state))
  return new Map(
    services.map((each) => [toServiceKey(INGRESS_PROJECT, each.name), toSystemSpec(each)]),
  )
}

/** Whoever has set a pool may be unable to use the default one. */
const findSubnetPool = ({ services }: ClusterState): string | undefined =>
  [...clusterNetworks(services).values()].find(({ definition }) => definition.subnet_pool)
    ?.definition.subnet_pool

const findWriter = (view: ClusterView): string | undefined =>
  [...view.state.hosts]
    .flatMap(([id, host]) => (!host.isSyncing && isWorking(view, id) ? id : []))
    .sort()[0]

/** Whole specs are not compared, since hosts of two releases would then undo each other's writes. */
const hasInputsOf = ({ system }: ServiceSpec, stored: ServiceRecord | undefined): boolean =>
  !stored?.deleting && stored?.spec.system?.inputs === system?.inputs

const isNewer = ({ system }: ServiceSpec, stored: ServiceRecord | undefined): boolean =>
  (system?.revision ?? 0) > (stored?.spec.system?.revision ?? 0)

const planDeletions = (wanted: ReadonlyMap<string, ServiceSpec>, { services }: ClusterState) =>
  [...services].flatMap(([key, service]): ServiceEdit[] =>
    isSystemSpec(service.spec) && !service.deleting && !wanted.has(key)
      ? [[key, { ...service, deleting: true }]]
      : [],
  )

/** A host that is up removes its own. */
const removeStaleReports = (table: Table, { state, liveness }: ClusterView, hasRoutes: boolean) => {
  for (const id of new Set([...state.hosts.keys(), ...state.hostSpecs.keys()])) {
    if (!state.hosts.has(id) || (!hasRoutes && liveness.get(id) !== 'up'))
      updateRecord(table, proxyReportCodec, id, undefined, 'amend')
  }
}
