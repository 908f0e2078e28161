// Whether the published ports of a service on cluster networks are open on all hosts. Each host
// reports them under the service's key; the ports of legacy services are under their project.
import type { ServicePorts } from '../runtime/ports/port-status.ts'
import type { HostFacts, HostRecord } from './state.ts'

export const toPortFacts = (statuses: ReadonlyMap<string, ServicePorts>): HostFacts['ports'] =>
  Object.fromEntries(
    [...statuses].flatMap(([serviceKey, { configHash, isSettled, error, absentAddresses }]) => {
      const status = {
        configHash,
        ...(error !== undefined && { error }),
        ...(absentAddresses.length > 0 && { absentAddresses }),
      }
      return isSettled || error !== undefined ? [[serviceKey, status]] : []
    }),
  )

/** `local`: the ports on this host. Another host's failure is among the warnings of that host. */
export const judgeServicePorts = (
  serviceKey: string,
  local: ServicePorts | undefined,
  liveHosts: readonly (readonly [id: string, host: HostRecord])[],
): 'open' | 'opening' | { error: string } => {
  if (!local) return 'open'
  if (local.error !== undefined) return { error: local.error }
  // A host that knows only the legacy network never opens them.
  const statuses = liveHosts.flatMap(([, { network, ports }]) =>
    network ? [ports[serviceKey]] : [],
  )
  const isReported = statuses.every((status) => status?.configHash === local.configHash)
  if (!local.isSettled || local.isRerouting || !isReported) return 'opening'
  const address = local.absentAddresses.find((absent) =>
    statuses.every((status) => status?.absentAddresses?.includes(absent)),
  )
  return address ? { error: `no host has the address ${address} of its published port` } : 'open'
}
