import type { ContainerCreate, MountPoint } from '../../drivers/docker/container-types.ts'
import { stableHash } from '../../lib/hash.ts'
import { replaceVariables } from '../../lib/strings.ts'
import type { ChildSettings } from '../../spec/types.ts'
import { LABEL } from '../labels.ts'
import type { ParentNode } from '../observed-container.ts'
import { SWARM_TASK_LABEL } from '../swarm-task.ts'
import { childMounts } from './child-mounts.ts'
import { toHealthcheck, toHostConfig } from './host-config.ts'

/** What a child's container should be. */
export type DesiredContainer = {
  name: string
  body: ContainerCreate
  /** Changes when, and only when, the container must be made anew. */
  spec: string
  warnings: string[]
  /** More networks that it is on, each with the names that it has there. */
  networks?: readonly { name: string; aliases: readonly string[] }[]
}

/** The container's name: one per child and node container, so that a second create cannot double it. */
export const childContainerName = (child: string, nodeContainer: string): string =>
  `${child}_app_${nodeContainer}`

/** The container of `child`; `siblings` are the mounts of those named in `volumes_from`. */
export const childContainer = (
  child: ChildSettings,
  own: ParentNode,
  siblings: ReadonlyMap<string, readonly MountPoint[]> = new Map(),
): DesiredContainer => {
  const { mounts, binds, borrowed, warnings } = childMounts(child, own, siblings)
  const { identity } = own
  const known = (text: string): string => replaceVariables(text, identity ?? {})
  const Healthcheck = toHealthcheck(child.healthcheck)
  const environment = Object.entries(child.environment).map(([name, text]) => [name, known(text)])
  const body: ContainerCreate = {
    Image: child.image,
    ...(child.command && { Cmd: child.command.map(known) }),
    ...(child.entrypoint && { Entrypoint: child.entrypoint.map(known) }),
    Env: variables(environment),
    ...(child.working_dir && { WorkingDir: child.working_dir }),
    ...(child.user && { User: child.user }),
    ...(child.stop_signal && { StopSignal: child.stop_signal }),
    ...(child.stop_grace_period !== undefined && { StopTimeout: seconds(child.stop_grace_period) }),
    ...(Healthcheck && { Healthcheck }),
    HostConfig: {
      ...toHostConfig(child, own),
      Binds: binds,
      Mounts: mounts,
    },
  }
  // Without what only the program itself may look at: an address that has changed is no reason for a new
  // container, unless the settings name it.
  const spec = stableHash({ body, labels: child.labels })
  const Env = variables([...Object.entries(identity ?? {}), ...environment])
  const task = own.inspect.Config.Labels[SWARM_TASK_LABEL]
  const labels = {
    ...child.labels,
    [LABEL.cluster]: own.cluster,
    [LABEL.node]: own.node,
    [LABEL.nodeContainer]: own.containerName,
    [LABEL.child]: child.name,
    [LABEL.owner]: own.containerId,
    ...(task !== undefined && { [LABEL.task]: task }),
    [LABEL.spec]: spec,
    ...(borrowed.length > 0 && { [LABEL.volumes]: borrowed.join(',') }),
  }
  const name = childContainerName(child.name, own.containerName)
  return { name, body: { ...body, Env, Labels: labels }, spec, warnings }
}

/** Of a name that is there twice the last value. */
const variables = (pairs: readonly (readonly string[])[]): string[] =>
  [...new Map(pairs.map(([name = '', value = '']) => [name, value]))]
    .map(([name, value]) => `${name}=${value}`)
    .sort()

const seconds = (ms: number): number => Math.ceil(ms / 1000)
