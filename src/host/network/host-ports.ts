// Connects the published ports of this host to the scheduler.

import { isDeepStrictEqual } from 'node:util'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import type { NetworkRouter } from '../../network/ports/port-route.ts'
import { findAttachment } from '../../network/topology/services.ts'
import type { Topology } from '../../network/topology/topology.ts'
import type { PortsInput } from '../../runtime/ports/desired-ports.ts'
import type { ServicePorts } from '../../runtime/ports/port-status.ts'
import type { supervisePorts } from '../../runtime/ports/supervise-ports.ts'
import { toPortFacts } from '../../scheduler/service-ports.ts'
import type { HostFacts } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isJob } from '../../spec/service/service-spec.ts'

export type PortSupervisor = Pick<
  ReturnType<typeof supervisePorts>,
  'update' | 'statuses' | 'tableProblem' | 'usedAddresses'
>

type HostPortsOptions = {
  supervisor: PortSupervisor
  /** Whether the router would still refuse the connections to this service. */
  awaitsRouter(serviceKey: string): boolean
  /** The result of `facts` has changed. */
  onChange(): void
}

type HostPortsInput = Pick<PortsInput, 'assignments' | 'observed' | 'linkOf' | 'hairpinsOf'> & {
  view: ClusterView
  topology: Topology
}

export const createHostPorts = ({ supervisor, awaitsRouter, onChange }: HostPortsOptions) => {
  let facts: HostFacts['ports'] = {}
  return {
    statuses: (): ReadonlyMap<string, ServicePorts> =>
      new Map(
        [...supervisor.statuses()].map(([key, status]) => [
          key,
          { ...status, isRerouting: status.isRerouting || awaitsRouter(key) },
        ]),
      ),
    update: ({ view, topology, ...input }: HostPortsInput): void => {
      supervisor.update({
        ...input,
        isFirstElsewhere: (serviceKey) => isFirstElsewhere(serviceKey, view),
        networksOf: (serviceKey) => listRouters(serviceKey, topology),
        readyElsewhere: (serviceKey) => countReadyElsewhere(serviceKey, topology),
      })
      const next = toPortFacts(supervisor.statuses())
      if (!isDeepStrictEqual(next, facts)) onChange()
      facts = next
    },
    /** For the host's record, beside those of legacy projects. */
    facts: (): HostFacts['ports'] => facts,
    problems: (): string[] => {
      const reason = supervisor.tableProblem()
      if (reason === undefined) return []
      return [
        `clients' addresses are hidden at published ports, and may look private: ${reason}; they need Docker as root, and a kernel with nftables`,
      ]
    },
  }
}

export type HostPorts = ReturnType<typeof createHostPorts>

/** A job has a host only while it runs, so its ports cannot wait for one. */
const isFirstElsewhere = (serviceKey: string, { slots, self }: ClusterView): boolean => {
  const firsts = slots.filter((slot) => slot.serviceKey === serviceKey && slot.number === 1)
  return (
    firsts.length === 0 ||
    firsts.some(({ owner, service }) => (owner ? owner.host !== self : isJob(service.spec)))
  )
}

const countReadyElsewhere = (serviceKey: string, { services }: Topology): number =>
  services
    .filter((service) => serviceKeyOf(service) === serviceKey)
    .flatMap(({ endpoints }) => endpoints)
    .filter(({ location, state, oneOff }) => location !== 'local' && state === 'ready' && !oneOff)
    .length

const listRouters = (serviceKey: string, { services, networks }: Topology): NetworkRouter[] => {
  const service = services.find((each) => serviceKeyOf(each) === serviceKey)
  return networks
    .filter(({ name, isInternal }) => service && !isInternal && findAttachment(service, name))
    .map(({ subnet, router }) => ({ subnet, router: router.ipv4 }))
}
