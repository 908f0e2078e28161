// Up to 1.0.0. On the legacy network, one container publishes the
// ports of a whole project, and hosts report them under the project's name.
import { projectOfKey } from '../../lib/replica-key.ts'
import type { ProjectPorts } from '../../runtime/migrations/network/port-publisher.ts'
import type { HostRecord } from '../../scheduler/state.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'

/** Those of this host, by project. */
export type LegacyPorts = ReadonlyMap<string, ProjectPorts>

type PortsContext = {
  legacyPorts: LegacyPorts
  liveHosts: readonly (readonly [id: string, host: HostRecord])[]
}

export const judgeProjectPorts = (
  serviceKey: string,
  { ports, networking }: ServiceSpec,
  { legacyPorts, liveHosts }: PortsContext,
): 'open' | 'opening' | { error: string } => {
  const project = projectOfKey(serviceKey)
  const local = ports.length > 0 && !networking ? legacyPorts.get(project) : undefined
  if (!local) return 'open'
  if (local.trouble !== undefined) return { error: local.trouble }
  const isReported = liveHosts.every(([, host]) => host.ports[project]?.configHash === local.of)
  return isReported ? 'open' : 'opening'
}
