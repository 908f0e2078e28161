// The state of each host's proxy, from its replica, its ports and its report.
import type { Table } from '../../cluster/store/table.ts'
import { stableHash } from '../../lib/hash.ts'
import { PROXY_SERVICE } from '../../spec/ingress/system-project.ts'
import { clusterPorts } from '../../spec/service/host-ports.ts'
import { hasAnnouncedLeave } from '../departed-hosts.ts'
import { checkConstraints } from '../filters.ts'
import { getRecord } from '../records/define-record.ts'
import { proxyReportCodec } from '../records/kinds.ts'
import { type ClusterState, findRouteTargets, type HostRecord } from '../state.ts'
import { type ClusterView, isWorking } from '../view.ts'
import { computeProxyDigest } from './proxy-digest.ts'

export type HostProxy = {
  host: string
  name: string
  /** `outdated`: it serves, but has yet to load the latest routes, certificates or settings. */
  state: 'current' | 'outdated' | 'starting' | 'failed' | 'unreachable'
  /** Of the account whose challenges it answers. */
  thumbprint?: string
  problem?: string
}

type ProxyVerdict = Pick<HostProxy, 'state' | 'problem'>

/** Empty without a route. */
export const listProxies = (
  table: Pick<Table, 'get' | 'records'>,
  view: ClusterView,
): HostProxy[] => {
  const { state } = view
  if (findRouteTargets(state).size === 0) return []
  const digest = computeProxyDigest(table, view)
  const staying = [...state.hosts].filter(([id]) => !hasAnnouncedLeave(state, id))
  return staying.map(([id, host]) => {
    const report = getRecord(table, proxyReportCodec, id)
    const judge = (): ProxyVerdict => {
      if (!isWorking(view, id)) return { state: 'unreachable' }
      if (report?.digest === digest && report.problem) return failed(report.problem)
      const obstacle = judgeReplica(id, host, state)
      if (obstacle || !report) return obstacle ?? { state: 'starting' }
      return { state: report.digest === digest ? 'current' : 'outdated' }
    }
    const { thumbprint } = report ?? {}
    return { host: id, name: host.name, ...judge(), ...(thumbprint && { thumbprint }) }
  })
}

const failed = (problem: string): ProxyVerdict => ({ state: 'failed', problem })

/** Undefined if the current version runs there, and has its ports. */
const judgeReplica = (
  id: string,
  host: HostRecord,
  state: ClusterState,
): ProxyVerdict | undefined => {
  const service = state.services.get(PROXY_SERVICE)
  if (!service || service.deleting) return { state: 'starting' }
  const unfit = checkConstraints(service, id, state)
  if (unfit) return failed(`${host.name} ${unfit}`)
  const ports = host.ports[PROXY_SERVICE]
  const hasPorts = ports?.configHash === stableHash(clusterPorts(service.spec))
  if (hasPorts && ports.error) return failed(ports.error)
  const { version, isReady, serves, trouble, status } =
    host.claims[`${PROXY_SERVICE}/1`]?.report ?? {}
  if (hasPorts && isReady && version === service.spec.version) return undefined
  if (trouble?.version === service.spec.version) return failed(trouble.reason)
  if (status?.state === 'stopped' || status?.state === 'paused') {
    const verb = status.state === 'paused' ? 'unpause' : 'start'
    return failed(`it is ${status.state}; on ${host.name}, run: docker ${verb} ${status.container}`)
  }
  return { state: hasPorts && serves === 'ready' ? 'outdated' : 'starting' }
}

/** Undefined while a new node of that host has not looked at its containers. */
export const runsProxy = ({ hosts }: ClusterState, id: string): boolean | undefined => {
  const claim = hosts.get(id)?.claims[`${PROXY_SERVICE}/1`]
  if (!claim || claim.phase === 'releasing') return false
  return claim.report && (claim.report.serves === 'ready' || claim.report.wasReady === true)
}
