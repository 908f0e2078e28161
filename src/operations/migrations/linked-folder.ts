// Up to 1.1.0. Behind a symlink, a project's name and `../x` followed the link's target,
// and not its path as in Compose. A project that has data under the target's name or paths stays with those.

import { existsSync } from 'node:fs'
import { createHostClient } from '../../connect/api/host-client.ts'
import { assertNoOutage, findHostNode } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { findLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ProjectContext } from '../project/project-files.ts'

/** The project as it is read from each path. Undefined if it cannot be read from there. */
type Readings = { link: LoadedProject | undefined; target: LoadedProject | undefined }

/** The names of the projects that are deployed, and of those that have volumes. */
type KnownProjects = { deployed: string[]; stored: string[] }

export const staysWithTarget = async (
  { link, target }: Readings,
  context: ProjectContext,
): Promise<boolean> => {
  if (!target) return false
  const stays =
    link?.name === target.name
      ? await hasPathsOfTarget(link, target, context)
      : hasNameOfTarget(
          link?.name ?? '',
          target.name,
          await listProjects([link?.name, target.name], context),
        )
  if (stays) {
    const message = `project ${target.name} exists with the name and paths of ${target.source.directory}, and keeps them; Compose would use those of the symlink`
    warn(context.err, message)
  }
  return stays
}

const hasNameOfTarget = (link: string, target: string, { deployed, stored }: KnownProjects) => {
  if (deployed.includes(target)) return true
  if (deployed.includes(link) || !stored.includes(target)) return false
  if (!stored.includes(link)) return true
  const message = `this folder is behind a symlink, and both of its names have volumes: ${link} and ${target}`
  throw new CommandError('conflict', message, { hint: `choose one: -p ${link}, or -p ${target}` })
}

/** Asks the node too, unless one of `names` has containers here. */
const listProjects = async (
  names: readonly (string | undefined)[],
  context: ProjectContext,
): Promise<KnownProjects> => {
  const docker = await context.docker()
  const [containers, volumes, node] = await Promise.all([
    docker.listContainers({ all: true, labels: [COMPOSE_PROJECT_LABEL] }),
    docker.listVolumes(),
    findHostNode(docker),
  ])
  const deployed = containers.flatMap(({ Labels }) => Labels[COMPOSE_PROJECT_LABEL] ?? [])
  const stored = [
    ...volumes.flatMap(({ Labels }) => Labels[COMPOSE_PROJECT_LABEL] ?? []),
    ...findLeftoverVolumes(volumes).flatMap(({ child }) =>
      child?.includes('/') ? projectOfKey(child) : [],
    ),
  ]
  if (!node || deployed.some((name) => names.includes(name))) return { deployed, stored }
  assertNoOutage(node)
  const host = createHostClient(docker, node.Id, context.signal)
  const { volumes: recorded = [] } = await host.hosts()
  return {
    deployed: [...deployed, ...(await host.services()).map(({ project }) => project)],
    stored: [...stored, ...recorded.map(({ project }) => project)],
  }
}

/** Whether its containers mount a path of the target, or else a writable one exists only there. */
const hasPathsOfTarget = async (
  link: LoadedProject,
  target: LoadedProject,
  context: ProjectContext,
): Promise<boolean> => {
  const linked = listBinds(link)
  const paths = listBinds(target).flatMap(({ source = '', read_only }, index) => {
    const other = linked[index]?.source ?? source
    const isOnlyData = !read_only && existsSync(source) && !existsSync(other)
    return source === other ? [] : { source, other, isOnlyData }
  })
  if (paths.length === 0) return false
  const labels = [`${COMPOSE_PROJECT_LABEL}=${target.name}`]
  const containers = await (await context.docker()).listContainers({ all: true, labels })
  const mounted = containers.flatMap(({ Mounts }) => Mounts.map(({ Source }) => Source))
  if (paths.some(({ other }) => mounted.includes(other))) return false
  return paths.some(({ source, isOnlyData }) => isOnlyData || mounted.includes(source))
}

const listBinds = ({ services, source }: LoadedProject) =>
  Object.values({ ...services, ...source.inactiveServices }).flatMap(({ volumes = [] }) =>
    volumes.filter(({ type }) => type === 'bind'),
  )
