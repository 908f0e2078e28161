// What this host has to do for the published ports of each service on cluster networks. Pure.

import { toServiceKey } from '../../lib/replica-key.ts'
import type { HairpinRoutes, NetworkRouter } from '../../network/ports/port-route.ts'
import { clusterPorts } from '../../spec/service/host-ports.ts'
import type { PublishedPort } from '../../spec/service/networking.ts'
import type { HostAssignments, ServiceAssignment } from '../replicas/assignments.ts'
import type { ObservedReplicas } from '../replicas/observed-replicas.ts'
import { findLocalBackends, findOwnPorts, type LocalBackend } from './local-backends.ts'
import { publishesItself } from './port-bindings.ts'
import type { BoundPort } from './taken-ports.ts'

export type PortsInput = {
  assignments: HostAssignments
  observed: ObservedReplicas
  linkOf(serviceKey: string): string | undefined
  /** Whether it is certain that replica 1 does not run on this host. */
  isFirstElsewhere(serviceKey: string): boolean
  /** The number of ready replicas on other hosts. */
  readyElsewhere(serviceKey: string): number
  hairpinsOf?(serviceKey: string): HairpinRoutes | undefined
  networksOf?(serviceKey: string): readonly NetworkRouter[]
}

export type DesiredPorts = {
  /** `PROJECT/SERVICE`. */
  service: string
  version: string
  ports: readonly PublishedPort[]
  link: string | undefined
  /**
   * Which container binds the host's ports.
   * - `forwarders`.
   * - `replica`: replica 1, from when its container exists. Until then forwarders may stay.
   * - `forwarders-first`: likewise, but until then an older replica serves, and needs forwarders.
   * - `undecided`: replica 1 has no host yet. Forwarders may stay.
   */
  owner: 'forwarders' | 'replica' | 'forwarders-first' | 'undecided'
  /** The ports that replica 1 has here. */
  ownPorts: readonly BoundPort[]
  ownAddress?: string
  /** Those on which its replicas may get outsiders from the router. */
  networks?: readonly NetworkRouter[]
  /** For each local replica that gets new connections. */
  backends: readonly (readonly LocalBackend[])[]
  hasAlternative: boolean
  hairpins?: HairpinRoutes
}

export const toDesiredPorts = (input: PortsInput): DesiredPorts[] =>
  Object.entries(input.assignments).flatMap(([project, { services }]) =>
    Object.entries(services).flatMap(([name, assignment]) => {
      const { spec, deletion } = assignment
      const ports = clusterPorts(spec)
      if (deletion || ports.length === 0) return []
      const service = toServiceKey(project, name)
      const replicas = input.observed.rollout.replicas
        .filter((replica) => replica.project === project && replica.service === name)
        .map((replica) => ({ ...replica, ...input.observed.replicas.get(replica.id) }))
      const readyElsewhere = input.readyElsewhere(service)
      // Only the router knows the primary, and resets the connections to a former one.
      const backends = spec.primary ? [] : findLocalBackends(replicas, readyElsewhere)
      const isServing = replicas.some(({ container }) => container?.State.Running)
      const owner = chooseOwner(assignment, input.isFirstElsewhere(service), isServing)
      const hairpins = input.hairpinsOf?.(service)
      return {
        service,
        version: spec.version,
        ports,
        link: input.linkOf(service),
        owner,
        ...(owner === 'replica' ? findOwnPorts(replicas) : { ownPorts: [] }),
        ...(input.networksOf && { networks: input.networksOf(service) }),
        backends,
        hasAlternative: backends.length + readyElsewhere > 1,
        ...(hairpins && { hairpins }),
      }
    }),
  )

const chooseOwner = (
  { spec, numbers, waitingFor }: ServiceAssignment,
  isFirstElsewhere: boolean,
  isServing: boolean,
): DesiredPorts['owner'] => {
  if (!publishesItself(spec, 1)) return 'forwarders'
  if (!numbers.includes(1)) return isFirstElsewhere ? 'forwarders' : 'undecided'
  return isServing && waitingFor?.[1]?.length ? 'forwarders-first' : 'replica'
}
