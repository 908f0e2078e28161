// Fails `up` before anything changes if a port that it is going to publish is taken on some host.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { type HostEngine, toHostEngines } from '../../connect/engine/cluster-engines.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { NextStep } from '../../lib/steps.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { deadlineSignal } from '../../lib/time.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { locateFinding } from '../../spec/compose/parse/context.ts'
import { MOVE_INGRESS } from '../../spec/ingress/check-routes.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import {
  formatHostPort,
  type HostPort,
  portsOnEveryHost,
  portsOnOwnHost,
} from '../../spec/service/host-ports.ts'
import { adviseOfRenaming } from '../../spec/service/other-project.ts'
import type { ServiceSpec, Specs } from '../../spec/service/service-spec.ts'
import { formatProblem } from '../../spec/yaml/config-error.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { isComposeContainer } from '../take-over/compose-containers.ts'
import { refusal, type UpVerdict } from '../up/guards/verdict.ts'
import type { ClusterRequest } from '../up/request.ts'
import { awaitProxyRemoval } from './await-proxy-removal.ts'
import { findProgram, readListeners } from './listeners.ts'
import {
  findNewPorts,
  handsOver,
  indexByPort,
  toPortOwners,
  type WantedPort,
} from './port-owners.ts'

/** `takenBy` is undefined for a program that this user may not see. */
export type PortConflict = {
  port: WantedPort
  takenBy: string | undefined
  host: string
  project?: string | undefined
}

const TIMEOUT_MS = 10_000

type PublishingUp = Pick<ClusterRequest, 'project' | 'cluster'> & {
  specs: Specs
  /** Those of this engine. */
  containers: readonly ContainerSummary[]
}

export const refuseTakenPort = (up: {
  project: LoadedProject
  portConflict: PortConflict | undefined
}): UpVerdict[] => (up.portConflict ? [refusal(toError(up.project, up.portConflict))] : [])

export const findPortConflict = async (
  { project, specs, cluster, containers: localContainers }: PublishingUp,
  ofIngress: readonly WantedPort[],
  node: HostClient,
): Promise<PortConflict | undefined> => {
  const listPorts = (portsOf: (spec: ServiceSpec, name: string) => HostPort[]): WantedPort[] =>
    Object.entries(specs).flatMap(([service, spec]) =>
      // As in Compose, a container that is only created takes no port.
      spec.no_start ? [] : portsOf(spec, service).map((port) => ({ ...port, service })),
    )
  const everywhere = [...listPorts(portsOnEveryHost), ...ofIngress]
  const here = listPorts((spec, service) =>
    runsElsewhere(project.name, service, cluster) ? [] : portsOnOwnHost(spec),
  )
  if (everywhere.length + here.length === 0) return undefined
  const owners = toPortOwners(localContainers)
  const [newEverywhere = [], newHere = []] = [everywhere, here].map((ports) =>
    findNewPorts(ports, owners, project.name),
  )
  // A take-over frees these.
  const ofCompose = localContainers.filter((each) => isComposeContainer(each, project.name))
  const isFreed = indexByPort(toPortOwners(ofCompose), ({ ports }) => ports)

  const hasProxies = [...cluster.replicas, ...owners].some(
    (each) => each.project === INGRESS_PROJECT,
  )
  if (hasProxies && newEverywhere.length + newHere.length > 0) await awaitProxyRemoval(node)
  const signal = deadlineSignal(TIMEOUT_MS, node.signal)
  const engines = toHostEngines(createHostClient(node.docker, node.id, signal), cluster)
  const checks = engines.map((engine) => {
    const wanted = engine.isLocal
      ? [...newEverywhere, ...newHere].filter((port) => !isFreed(port))
      : newEverywhere
    // A host that cannot be asked reports a port that is taken when it tries to open it.
    return findConflict(engine, project.name, wanted, signal).catch(() => undefined)
  })
  const conflict = (await Promise.all(checks)).find(Boolean)
  node.signal.throwIfAborted()
  return conflict
}

const runsElsewhere = (project: string, service: string, { replicas, self }: PlacementView) =>
  replicas.some(
    (replica) =>
      replica.project === project && replica.service === service && (replica.host ?? self) !== self,
  )

const findConflict = async (
  { docker, host, isLocal }: HostEngine,
  project: string,
  wanted: readonly WantedPort[],
  signal: AbortSignal,
): Promise<PortConflict | undefined> => {
  if (wanted.length === 0) return undefined
  const where = isLocal ? 'this host' : `the host ${host}`
  const containers = await docker.listContainers({ all: true })
  const owners = toPortOwners(containers)
  const findOwner = indexByPort(owners, ({ ports }) => ports)
  const added = findNewPorts(wanted, owners, project)
  for (const port of added) {
    const owner = findOwner(port)
    const other = owner?.project ?? owner?.composeProject
    if (owner) return { port, takenBy: owner.description, host: where, project: other }
  }

  const listeners = await readListeners(docker, containers, signal)
  const findListener = indexByPort(listeners, (listener) => [listener])
  const port = added.find(findListener)
  const listener = port && findListener(port)
  if (!listener || (await isStarting(docker, project, port))) return undefined
  const program = await findProgram(listener)
  return { port, takenBy: program && `the program ${program}`, host: where }
}

/** The listener may be Docker's, for a container that a concurrent `up` of the project is starting. */
const isStarting = async (docker: HostEngine['docker'], project: string, port: WantedPort) => {
  const containers = await docker.listContainers({ all: true })
  const owners = toPortOwners(containers)
  return (
    findNewPorts([port], owners, project).length === 0 ||
    containers.some(
      ({ State }, index) => State === 'created' && handsOver(owners[index], port, project),
    )
  )
}

const advise = ({ port, project, takenBy }: PortConflict): NextStep[] => {
  const freeing = 'free the port, which takes offline what is served there'
  const search =
    takenBy === undefined ? [{ text: 'to find the program', command: 'sudo ss -ltnup' }] : []
  if (project === INGRESS_PROJECT) {
    const text =
      'give the service a route or another port; or remove all routes first, which takes their sites offline'
    return [{ text }, MOVE_INGRESS]
  }
  if (port.isForIngress) return [{ text: freeing }, MOVE_INGRESS, ...search]
  const other = project ? adviseOfRenaming(project) : `or ${freeing}`
  return [{ text: `publish another port; ${other}` }, ...search]
}

const toError = ({ source }: LoadedProject, conflict: PortConflict): CommandError => {
  const { port, takenBy, host } = conflict
  const finding = {
    path: [
      'services',
      port.service,
      ...(port.isForIngress ? ['x-serfnode', 'ingress'] : ['ports']),
    ],
    message: `port ${formatHostPort(port)} is taken on ${host} by ${takenBy ?? 'a program'}`,
  }
  return new CommandError(
    'conflict',
    printable(formatProblem(locateFinding(finding, source.locate))),
    {
      hint: [{ text: 'no service was changed' }, ...advise(conflict)],
    },
  )
}
