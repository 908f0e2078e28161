import type { HostClient } from '../../connect/api/host-client.ts'
import {
  type HostEngine,
  readEachEngine,
  toHostEngines,
} from '../../connect/engine/cluster-engines.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { listEngineContainers, PROJECT_LABEL } from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { toReplicaTargets } from '../lifecycle/replica-target.ts'
import type { ContainerSnapshot, EngineSnapshot, ProjectSnapshot } from './diff-snapshots.ts'

const VOLUME_LABEL = 'com.docker.compose.volume'

/** Reads a project from the engines of all reachable hosts. `node` is absent if none runs here. */
export const takeSnapshot = async (
  project: string,
  node: HostClient | undefined,
  context: OperationContext,
): Promise<ProjectSnapshot> => {
  const [placement, services = []] = await Promise.all([node?.hosts(), node?.services()])
  const engines =
    node && placement
      ? toHostEngines(node, placement)
      : [{ docker: await context.docker(), host: '', isLocal: true }]
  const read = async (engine: HostEngine) => [await readEngine(engine, project, placement)]
  return {
    engines: await readEachEngine(engines, read, context),
    services: services.filter((service) => service.project === project),
  }
}

const readEngine = async (
  engine: HostEngine,
  project: string,
  placement: PlacementView | undefined,
): Promise<EngineSnapshot> => {
  const [containers, networks, volumes] = await Promise.all([
    readContainers(engine, project, placement),
    engine.docker.listNetworks({ labels: [`${PROJECT_LABEL}=${project}`] }),
    engine.docker.listVolumes(),
  ])
  return {
    hostId: engine.hostId ?? '',
    containers,
    networks: networks.map(({ Name }) => Name),
    volumes: volumes.flatMap(({ Name, Labels }) =>
      Labels[PROJECT_LABEL] === project && Labels[VOLUME_LABEL] ? Name : [],
    ),
  }
}

/** A container that only finishes its connections was replaced or removed earlier, and is left out. */
const readContainers = async (
  engine: HostEngine,
  project: string,
  placement: PlacementView | undefined,
): Promise<ContainerSnapshot[]> => {
  const listed = await listEngineContainers(engine, { project })
  const targets = toReplicaTargets(placement ?? { hosts: [], replicas: [] }, [engine], listed)
  const snapshots: ContainerSnapshot[] = []
  for (const { service, number, view, container: name, containers } of targets) {
    if (!containers[0] || (placement && !view)) continue
    const id = containers[0].containerId
    const { State } = (await inspectIfExists(engine.docker, id)) ?? {}
    if (!State) continue
    const startedAt = Date.parse(State.StartedAt) > 0 ? State.StartedAt : undefined
    const replica = `${number} ${view?.only ?? ''}`
    snapshots.push({ replica, service, name, id, isRunning: State.Running, startedAt })
  }
  return snapshots
}
