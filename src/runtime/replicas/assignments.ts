import type { ServiceSpec } from '../../spec/service/service-spec.ts'

/** What this host is to do about a service. */
export type ServiceAssignment = {
  spec: ServiceSpec
  /** Its replicas here. */
  numbers: readonly number[]
  /** Replicas up to this number may be updated; absent: all. */
  turn?: number
  /** What a replica waits for before it starts, by number. */
  waits?: Readonly<Record<number, readonly string[]>>
  /** It is being removed; `later`: others still need it. */
  ends?: 'now' | 'later'
  /** It may come here when another host dies, so its image has to be here before. */
  isStandby?: boolean
}

/** This host's share of all projects. Containers of other projects are left alone. */
export type HostAssignments = Readonly<
  Record<string, { services: Readonly<Record<string, ServiceAssignment>> }>
>
