import type { ContainerCreate, MountPoint } from '../../drivers/docker/container-types.ts'
import { stableHash } from '../../lib/hash.ts'
import { replaceVariables } from '../../lib/strings.ts'
import { isCopyUseless } from '../../spec/container/file-targets.ts'
import type { ChildSettings } from '../../spec/types.ts'
import { childContainerName, LABEL } from '../labels.ts'
import type { DesiredContainer } from '../reconciler/task.ts'
import { SWARM_TASK_LABEL } from '../swarm-task.ts'
import { readChildFiles } from './child-files.ts'
import { childMounts } from './child-mounts.ts'
import { toHealthcheck, toHostConfig } from './host-config.ts'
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
  const Healthcheck = toHealthcheck(child.healthcheck)
  const environment = Object.entries(child.environment).map(([name, text]) => [
    name,
    interpolate(text),
  ])
  const body: ContainerCreate = {
    Image: child.image,
    ...(child.command && { Cmd: child.command.map(interpolate) }),
    ...(child.entrypoint && { Entrypoint: child.entrypoint.map(interpolate) }),
    Env: toEnvList(environment),
    ...(child.working_dir && { WorkingDir: child.working_dir }),
    ...(child.user && { User: child.user }),
    ...(child.stop_signal && { StopSignal: child.stop_signal }),
    ...(child.stop_grace_period !== undefined && {
      StopTimeout: toSeconds(child.stop_grace_period),
    }),
    ...(Healthcheck && { Healthcheck }),
    HostConfig: {
      ...toHostConfig(child, node),
      Binds: binds,
      Mounts: mounts,
    },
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

const toSeconds = (ms: number): number => Math.ceil(ms / 1000)
