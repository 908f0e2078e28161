import { projectOfKey } from '../lib/replica-key.ts'
import { INGRESS_PROJECT } from '../spec/ingress/system-project.ts'
import {
  formatHostPort,
  type HostPort,
  portsCollide,
  portsOnEveryHost,
} from '../spec/service/host-ports.ts'
import { adviseOfRenaming } from '../spec/service/other-project.ts'
import type { ClusterState, DesiredService, ServiceEdit } from './state.ts'

/** A published port is open on every host, so only one service in the cluster can have it. */
export const findPortConflict = (
  edits: readonly ServiceEdit[],
  state: ClusterState,
  project: string,
): string | undefined => {
  const isInProject = (serviceKey: string): boolean => projectOfKey(serviceKey) === project
  const services = new Map<string, DesiredService>([...state.services, ...edits])
  const publishers = new Map<number, { serviceKey: string; port: HostPort }[]>()
  for (const [serviceKey, { spec, deleting }] of services) {
    for (const port of deleting ? [] : portsOnEveryHost(spec)) {
      const earlier = publishers.get(port.port) ?? []
      publishers.set(port.port, [...earlier, { serviceKey, port }])
      const other = earlier.find((entry) => portsCollide(port, entry.port))?.serviceKey
      if (other && (isInProject(serviceKey) || isInProject(other))) {
        const foreign = [serviceKey, other].map(projectOfKey).find((name) => name !== project)
        return `${serviceKey} and ${other} both publish port ${formatHostPort({ ...port, address: undefined })}; publish another port${advise(project, foreign)}`
      }
    }
  }
  return undefined
}

const advise = (project: string, other: string | undefined): string => {
  if (!other) return '; if one is no longer in the file, --remove-orphans removes all such services'
  return [project, other].includes(INGRESS_PROJECT) ? '' : `; ${adviseOfRenaming(other)}`
}
