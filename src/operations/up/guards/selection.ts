// A command that starts only some services checks only those, and how they fit with what is deployed.
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ComposeService } from '../../../spec/compose/model.ts'
import { type Finding, findIf, under } from '../../../spec/compose/parse/context.ts'
import { usedResources } from '../../../spec/compose/parse-project.ts'
import { sharedService } from '../../../spec/keys/key.ts'
import type { ReplicaView } from '../../../views/placement-view.ts'
import { refuseFindings, type UpVerdict } from './verdict.ts'

type DeployedReplica = Pick<ReplicaView, 'project' | 'service' | 'status'>

/**
 * The services for which a command creates containers, with the resources that they use. Specs are
 * made from the whole project instead, since a service's spec also depends on its dependents.
 */
export const narrowProject = (
  project: LoadedProject,
  selected: readonly string[],
  oneOff?: string,
): LoadedProject => {
  const services = Object.fromEntries(
    Object.entries(project.services).flatMap(([name, service]) => {
      const { container_name: _, ...unnamed } = service
      if (name === oneOff) return [[name, unnamed]]
      return selected.includes(name) ? [[name, service]] : []
    }),
  )
  const used = usedResources({ ...project, services }, project.services)
  return { ...project, services, networks: {}, volumes: {}, configs: {}, secrets: {}, ...used }
}

export const refuseSelectionConflicts = (up: {
  project: LoadedProject
  narrowed: LoadedProject
  cluster: { replicas: readonly DeployedReplica[] }
}): UpVerdict[] =>
  refuseFindings(up.project, findSelectionConflicts(up.project, up.narrowed, up.cluster.replicas))

/** What the services of `narrowed` lack from the rest of the project, or would take from it. */
export const findSelectionConflicts = (
  project: LoadedProject,
  narrowed: LoadedProject,
  replicas: readonly DeployedReplica[],
): Finding[] => {
  // An orphan does not count: a service that was renamed keeps its `container_name`.
  const others = [...Object.keys(project.services), ...project.source.disabledServices].filter(
    (name) => !Object.hasOwn(narrowed.services, name),
  )
  const deployed = replicas.filter(
    (replica) =>
      replica.project === project.name &&
      others.includes(replica.service) &&
      !replica.status?.removed,
  )
  const absent = others.filter((name) => !deployed.some(({ service }) => service === name))
  return Object.entries(narrowed.services).flatMap(([name, service]) =>
    under(
      ['services', name],
      [...findTakenName(service, deployed), ...findAbsentOwners(service, absent)],
    ),
  )
}

const findTakenName = (
  { container_name: name }: ComposeService,
  deployed: readonly DeployedReplica[],
): Finding[] => {
  const holder = deployed.find(({ status }) => name && status?.container === name)?.service
  const message = `${name} is the name of the container of ${holder}; choose another name, or if ${holder} has a new one in the file, deploy both services`
  return findIf(holder, ['container_name'], message)
}

/** After `--no-deps`, nothing would ever provide their volumes or namespaces. */
const findAbsentOwners = (service: ComposeService, absent: readonly string[]): Finding[] =>
  [
    ...(['network_mode', 'pid', 'ipc'] as const).map((key) => ({
      key,
      owner: sharedService(service[key]),
    })),
    ...(service.volumes_from ?? [])
      .filter((source) => !source.startsWith('container:'))
      .map((source) => ({ key: 'volumes_from', owner: source.split(':')[0] })),
  ].flatMap(({ key, owner = '' }) =>
    absent.includes(owner)
      ? {
          path: [key],
          message: `${owner} has no container`,
          steps: [{ text: 'start it with', command: `serfnode up ${owner}` }],
        }
      : [],
  )
