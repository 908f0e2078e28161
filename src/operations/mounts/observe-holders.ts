// Finds out what the containers of a project's services have mounted, on all hosts that have some.
import { type HostEngine, readEachEngine } from '../../connect/engine/cluster-engines.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { LABEL } from '../../runtime/labels.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { normalizeMountPath } from '../../spec/container/mount-path.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { isComposeContainer, isOneOff, serviceOf } from '../take-over/compose-containers.ts'
import { isData, type MountHolder } from './compare-mounts.ts'
import type { MountDeps } from './mount-deps.ts'
import { listHeldMounts } from './mount-sources.ts'
import { probeHost } from './probe-host.ts'

export const observeHolders = async (
  project: string,
  specs: Specs,
  deps: MountDeps,
): Promise<MountHolder[]> => {
  const { cluster, engines, context } = deps
  const services = Object.keys(specs)
  const replicas = cluster.replicas.filter((replica) => replica.project === project)
  const asked = engines.filter(
    (it) => it.isLocal || replicas.some(({ host }) => host === it.hostId),
  )
  const answered: (string | undefined)[] = []
  const inspect = async (engine: HostEngine) => {
    const holders = await inspectHolders(project, services, engine, deps)
    answered.push(engine.hostId)
    return holders
  }
  const running = await readEachEngine(asked, inspect, context)
  // There is no container to inspect while its host is away, or between the runs of a job.
  const unseen = services.filter((service) => {
    const own = replicas.filter((replica) => replica.service === service)
    const isSeen = own.every(({ host, status }) => answered.includes(host) && !status?.removed)
    return own.length === 0 || !isSeen || isJob(specs[service]!)
  })
  if (unseen.length === 0) return running
  const recorded = (await deps.host.services())
    .filter((view) => view.project === project && unseen.includes(view.name))
    .flatMap((view) => cluster.hosts.map((host) => toRecordedHolder(view, host, cluster)))
    .filter(
      (it) =>
        !running.some(({ service, hostId }) => service === it.service && hostId === it.hostId),
    )
  return [...running, ...recorded]
}

const toRecordedHolder = (
  { project, name: service, mounts = [] }: ServiceView,
  { id: hostId, name: host }: HostView,
  { volumes = [] }: PlacementView,
): MountHolder => ({
  service,
  hostId,
  host,
  mounts: mounts
    .filter(({ hosts, copy }) => !copy && hosts.includes(hostId))
    .map(({ source, target }) => ({
      type: 'path',
      name: source,
      target: normalizeMountPath(target),
    })),
  volumes: volumes
    .filter((it) => it.project === project && it.service === service && it.host === hostId)
    .flatMap(({ name, state, number }) => (state === 'used' && !number ? name : [])),
  isPartial: true,
})

const inspectHolders = async (
  project: string,
  services: readonly string[],
  engine: HostEngine,
  deps: MountDeps,
): Promise<MountHolder[]> => {
  const { docker, host, hostId = '' } = engine
  const labels = [`${COMPOSE_PROJECT_LABEL}=${project}`]
  const listed = (await docker.listContainers({ all: true, labels })).filter(
    (each) =>
      (LABEL.replica in each.Labels || (isComposeContainer(each) && !isOneOff(each))) &&
      services.includes(serviceOf(each)) &&
      each.Mounts.length > 0,
  )
  const containers = await Promise.all(listed.map(({ Id }) => inspectIfExists(docker, Id)))
  const holders = containers.flatMap((container) => {
    if (!container) return []
    const mounts = listHeldMounts(container)
    const paths = mounts.filter((mount) => mount.type === 'path' && isData(mount))
    const pid = paths.length > 0 && container.State.Running ? container.State.Pid : 0
    return { service: serviceOf(container.Config), mounts, paths: pid ? paths : [], pid }
  })
  const paths = holders.flatMap((holder) => holder.paths.map(({ name }) => name))
  const pids = holders.flatMap(({ pid }) => pid || [])
  const found = await scanHost(engine, paths, deps, pids)
  return holders.map(({ service, mounts, paths, pid }) => {
    const replaced = paths.flatMap(({ target, name }) => {
      const held = found?.mountTables.get(pid)?.[target]
      const isReplaced = held !== undefined && held !== found?.origins.get(name)
      return isReplaced ? [[target, held.slice(held.indexOf(' ') + 1)] as const] : []
    })
    return { service, hostId, host, mounts, replaced: new Map(replaced) }
  })
}

/** Undefined if the host cannot be asked, as in a dry run without a node. */
export const scanHost = async (
  { docker, host }: HostEngine,
  paths: readonly string[],
  deps: MountDeps,
  pids: readonly number[] = [],
) => {
  const { cluster, context } = deps
  if (paths.length === 0 || cluster.hosts.length === 0) return undefined
  const requests = new Map(paths.map((path) => [path, 'scan'] as const))
  return probeHost(docker, requests, deps, pids).catch((error: unknown) => {
    context.signal.throwIfAborted()
    const message = `cannot compare the mounted paths on ${host}: ${describeError(error)}`
    warn(context.err, message)
    return undefined
  })
}
