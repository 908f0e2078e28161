import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import { toServiceState } from '../../runtime/children/service-state.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { Membership } from '../cluster/membership.ts'
import type { AgentEvents } from '../events/events.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { StatusFile } from '../node/status.ts'
import type { NodeRole } from '../role/role.ts'
import type { ChildrenSummary } from './child-supervision.ts'

export type NodeChildrenOptions = {
  status: StatusFile
  events: Pick<AgentEvents, 'updateChildren'>
  role: Pick<NodeRole, 'founding'>
  forward: Pick<NodeProxy, 'serve'>
  own: LocalNodeState
  membership: Pick<Membership, 'publish'>
  /** Ends the node. */
  stop: AbortSignal
}

/** Hands on what is seen of the children to all who need it. */
export const createNodeChildren = (options: NodeChildrenOptions) => {
  const { status, events, role, forward, own, membership, stop } = options
  let children: readonly TaskStatus[] = []
  let replicas: readonly TaskStatus[] = []
  const show = (): void => status.set({ children: [...children, ...replicas] })
  return {
    /** Of a host: containers of services, which are shown like children. */
    setReplicas: (now: readonly TaskStatus[]): void => {
      replicas = now
      show()
    },
    findReplicaContainer: (child: string) => replicas.find(({ name }) => name === child)?.container,
    show: (view: ChildrenSummary): void => {
      children = view.children
      show()
      status.setWarning('engine', view.trouble)
      const service = toServiceState(view, stop)
      events.updateChildren({ processes: view.processes, up: service?.up ?? false })
      if (!service) return
      if (service.up) role.founding.up()
      forward.serve(view.forwarded)
      const facts = own.update({ ...service, isForwarded: view.forwarded.length > 0 })
      status.setAdvertised(facts)
      void membership.publish(facts)
    },
  }
}
