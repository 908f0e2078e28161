import type { OwnFactsTeller } from '../catalog/own-facts.ts'
import { serviceOf } from '../children/service.ts'
import type { ChildStatus } from '../children/status.ts'
import type { Membership } from './membership.ts'
import type { NodeEventsTeller } from './node-events.ts'
import type { NodeForward } from './node-forward.ts'
import type { NodeRole } from './node-role.ts'
import type { StatusFile } from './status.ts'
import type { SeenChildren } from './supervision.ts'

export type NodeChildrenOptions = {
  status: StatusFile
  events: Pick<NodeEventsTeller, 'showChildren'>
  role: Pick<NodeRole, 'founding'>
  forward: Pick<NodeForward, 'serve'>
  own: OwnFactsTeller
  membership: Pick<Membership, 'tell'>
  /** Ends the node. */
  stop: AbortSignal
}

/** Hands on what is seen of the children to all who need it. */
export const createNodeChildren = (options: NodeChildrenOptions) => {
  const { status, events, role, forward, own, membership, stop } = options
  let children: readonly ChildStatus[] = []
  let replicas: readonly ChildStatus[] = []
  const show = (): void => status.set({ children: [...children, ...replicas] })
  return {
    /** Of a host: containers of services, which are shown like children. */
    showReplicas: (now: readonly ChildStatus[]): void => {
      replicas = now
      show()
    },
    replicaOf: (child: string) => replicas.find(({ name }) => name === child)?.container,
    show: (view: SeenChildren): void => {
      children = view.children
      show()
      status.about('engine', view.trouble)
      const service = serviceOf(view, stop)
      events.showChildren({ processes: view.processes, up: service?.up ?? false })
      if (!service) return
      if (service.up) role.founding.up()
      forward.serve(view.forwarded)
      const facts = own.become({ ...service, isForwarded: view.forwarded.length > 0 })
      status.told(facts)
      void membership.tell(facts)
    },
  }
}
