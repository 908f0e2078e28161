// `compose down --dry-run`: makes the selections of `down`, and removes nothing.

import {
  connectClusterEngines,
  type HostEngine,
  listServiceViews,
  readEachEngine,
} from '../../connect/engine/cluster-engines.ts'
import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { ResourceChange } from '../../lib/terminal/resource-change.ts'
import { listProjectContainers } from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { assertSameProject } from '../project/same-project.ts'
import { selectVolumes, withRecordedVolumes } from '../volumes/project-volumes.ts'
import { assertDeletable } from './absent-hosts.ts'
import { type DownFlags, type DownTarget, listDoomedOneOffs } from './down-project.ts'
import { listClusterNetworks } from './project-networks.ts'
import { selectImages } from './remove-images.ts'

export const planDown = async (
  target: DownTarget,
  flags: DownFlags,
  context: OperationContext,
): Promise<ResourceChange[]> => {
  const { name: project, select } = target
  const cluster = await connectClusterEngines(context)
  const { node: host, placement, engines, isPartial } = cluster
  if (isPartial) throw new CommandError('no-node', 'a dry run needs the node of this host')
  if (placement && target.volumes) assertDeletable(placement, target.volumes)
  const volumes = target.volumes && withRecordedVolumes(target.volumes, placement?.volumes)
  const [containers, views, networks, extras] = await Promise.all([
    listProjectContainers(cluster, { project }, context),
    listServiceViews(cluster),
    listClusterNetworks(project, { docker: await context.docker(), host }),
    readEachEngine(engines, (engine) => planEngine(engine, { ...target, volumes }, flags), context),
  ])
  const stored = views.flatMap((view) => (view.project === project ? view.name : []))
  const existing = [...new Set([...stored, ...containers.map(({ service }) => service)])]
  assertSameProject(target.project, existing)
  const services = select?.(existing) ?? existing
  const isEverything = existing.every((name) => services.includes(name))
  const changes = [
    ...services.map((name) => removal('Service', name)),
    ...extras,
    ...(isEverything ? networks.map(({ Name }) => removal('Network', Name)) : []),
  ]
  // Several hosts may have the same network, volume or image.
  return [...new Map(changes.map((each) => [`${each.kind} ${each.name}`, each])).values()]
}

const removal = (kind: ResourceChange['kind'], name: string): ResourceChange => ({
  kind,
  name,
  action: 'remove',
})

/** The one-off containers, volumes and images that the flags ask for. */
const planEngine = async (
  { docker }: HostEngine,
  { name, project, volumes }: DownTarget,
  flags: DownFlags,
): Promise<ResourceChange[]> => {
  const { services, rmi } = flags
  const oneOffs = await listDoomedOneOffs(docker, name, flags)
  const deleted = volumes ? selectVolumes(await docker.listVolumes(), volumes) : []
  const owners = services.length > 0 ? services : Object.keys(project?.services ?? {})
  const images = project && rmi ? selectImages(project, owners, rmi) : []
  const found = await Promise.all(images.map((image) => docker.inspectImage(image)))
  return [
    ...oneOffs.map((summary) => removal('Container', primaryContainerName(summary))),
    ...deleted.map((volume) => removal('Volume', volume.name)),
    ...images.flatMap((image, index) => (found[index] ? removal('Image', image) : [])),
  ]
}
