import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import { toRoleDetails } from '../../cluster/catalog/role-details.ts'
import { toServiceState } from '../../runtime/children/service-state.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { Settings } from '../../spec/types.ts'
import type { Membership } from '../cluster/membership.ts'
import type { AgentEvents } from '../events/events.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { StatusFile } from '../node/status.ts'
import type { NodeRole } from '../role/role.ts'
import type { ChildrenSummary } from './child-supervision.ts'

type NodeChildrenOptions = {
  settings: Pick<Settings, 'children'>
  status: StatusFile
  events: Pick<AgentEvents, 'updateChildren'>
  role: Pick<NodeRole, 'founding'>
  proxy: Pick<NodeProxy, 'serve'>
  localNode: LocalNodeState
  membership: Pick<Membership, 'publish'>
  /** Aborts when the node stops. */
  stop: AbortSignal
}

/**
 * Distributes the state of the children to the status file, events, the proxy and the node's tags.
 */
export const createNodeChildren = (options: NodeChildrenOptions) => {
  const { status, events, role, proxy, localNode, membership, stop } = options
  let children: readonly TaskStatus[] = []
  let replicas: readonly TaskStatus[] = []
  const writeStatus = (): void => status.set({ children: [...children, ...replicas] })
  return {
    /** On a host, replicas are listed among the children. */
    setReplicas: (statuses: readonly TaskStatus[]): void => {
      replicas = statuses
      writeStatus()
    },
    findReplicaContainer: (child: string) => replicas.find(({ name }) => name === child)?.container,
    update: (view: ChildrenSummary): void => {
      children = view.children
      writeStatus()
      status.setWarning('engine', view.engineError)
      const service = toServiceState(view, stop)
      events.updateChildren({ processes: view.processes, up: service?.up ?? false })
      if (!service) return
      if (service.up) role.founding.up()
      proxy.serve(view.proxiedPorts)
      const advertised = localNode.update({
        ...service,
        isProxied: view.proxiedPorts.length > 0,
        details: toRoleDetails(options.settings.children, view.proxiedPorts),
      })
      status.setAdvertised(advertised)
      void membership.publish(advertised)
    },
  }
}
