import { clearContainer } from '../../children/clear.ts'
import { LABEL } from '../../children/labels.ts'
import { removeNode } from '../../children/remove-node.ts'
import { removeVolumeIfFree } from '../../children/remove-volume.ts'
import { seen } from '../../children/types.ts'
import type { ContainerInspect, Docker } from '../../docker/client.ts'
import { lookAtContainers } from '../../replicas/look.ts'
import { HOME } from '../../replicas/replica-container.ts'
import { placeOf } from '../../replicas/rollout.ts'
import type { Context } from '../command.ts'
import type { Host } from './call-host.ts'
import { HOST_NODE } from './host-node.ts'
import { removeNetwork } from './remove-network.ts'

/** Whether the node has nothing that would be lost with it: no service, no other host, no stored value. */
export const isIdle = async (host: Host): Promise<boolean> => {
  const [services, { hosts }, { items }, left] = await Promise.all([
    host.services(),
    host.hosts(),
    host.get<{ items: unknown[] }>('/v1/kv'),
    host.docker.listContainers({ all: true, labels: [LABEL.replica] }),
  ])
  return hosts.length === 1 && services.length + items.length + left.length === 0
}

/** Removes the containers of a project from an engine, or those of all projects. Their volumes stay. */
export const removeReplicas = async (docker: Docker, project?: string): Promise<void> => {
  const all = (await lookAtContainers(docker)).map(seen)
  const own = all.filter(({ child }) => project === undefined || placeOf(child).project === project)
  await Promise.all(own.map((one) => clearContainer(docker, one, { home: HOME })))
}

/** Removes the node of a host and all that it has made, but for the data of services. */
export const removeHost = async (
  docker: Docker,
  node: ContainerInspect,
  { err }: Pick<Context, 'err'>,
): Promise<void> => {
  await removeNode(docker, node.Id, { volumes: false })
  await removeReplicas(docker)
  await removeVolumeIfFree(docker, HOST_NODE)
  await removeNetwork(docker, err)
}
