import type { ContainerCreate, MountPoint } from '../../drivers/docker/container-types.ts'
import { stableHash } from '../../lib/hash.ts'
import { replaceVariables } from '../../lib/strings.ts'
import { isCopyUseless } from '../../spec/container/file-targets.ts'
import type { ChildSettings } from '../../spec/types.ts'
import { childContainerName, LABEL, SWARM_TASK_LABEL } from '../labels.ts'
import type { DesiredContainer } from '../reconciler/task.ts'
import { readChildFiles } from './child-files.ts'
import { childMounts } from './child-mounts.ts'
import { childEngineConfig } from './engine-config.ts'
import type { ParentNode } from './parent-node.ts'

/**
 * The container of `child`. `volumeSources` holds the mounts of the containers named in
 * `volumes_from`.
 */
export const childContainer = (
  child: ChildSettings,
  node: ParentNode,
  volumeSources: ReadonlyMap<string, readonly MountPoint[]> = new Map(),
): DesiredContainer => {
  const { mounts, binds, borrowed, warnings } = childMounts(child, node, volumeSources)
  const { identity } = node
  const interpolate = (text: string): string => replaceVariables(text, identity ?? {})
  const { config, host } = childEngineConfig(
    {
      ...child,
      command: child.command?.map(interpolate),
      entrypoint: child.entrypoint?.map(interpolate),
    },
    node,
  )
  const environment = Object.entries(child.environment).map(([name, text]) => [
    name,
    interpolate(text),
  ])
  const body: ContainerCreate = {
    Image: child.image,
    ...config,
    Env: toEnvList(environment),
    HostConfig: { ...host, Binds: binds, Mounts: mounts },
  }
  // The hash leaves out the identity variables: a changed address recreates the container only if
  // the settings refer to it.
  const specHash = stableHash({ body, labels: child.labels, ...requiredFileMounts(child, body) })
  const Env = toEnvList([...Object.entries(identity ?? {}), ...environment])
  const swarmTask = node.inspect.Config.Labels[SWARM_TASK_LABEL]
  const labels = {
    ...child.labels,
    [LABEL.cluster]: node.cluster,
    [LABEL.node]: node.node,
    [LABEL.nodeContainer]: node.containerName,
    [LABEL.child]: child.name,
    [LABEL.owner]: node.containerId,
    ...(swarmTask !== undefined && { [LABEL.task]: swarmTask }),
    [LABEL.spec]: specHash,
    ...(borrowed.length > 0 && { [LABEL.volumes]: borrowed.join(',') }),
  }
  const name = childContainerName(child.name, node.containerName)
  const files = () => readChildFiles(child.files)
  return { name, body: { ...body, Env, Labels: labels }, specHash, warnings, files }
}

/** An existing container cannot be given a file that only a mount delivers. */
const requiredFileMounts = ({ files }: ChildSettings, { HostConfig = {} }: ContainerCreate) => {
  const paths = files.map(({ path }) => path).filter((path) => isCopyUseless(HostConfig, path))
  return paths.length > 0 ? { fileMounts: paths } : {}
}

/** If a name occurs twice, its last value wins. */
const toEnvList = (pairs: readonly (readonly string[])[]): string[] =>
  [...new Map(pairs.map(([name = '', value = '']) => [name, value]))]
    .map(([name, value]) => `${name}=${value}`)
    .sort()
