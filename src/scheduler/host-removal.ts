// A host that `serfnode host rm` has removed stays out. Its id never returns: a machine that is added
// again gets a new one.

import { stableHash } from '../lib/hash.ts'
import { formatAdvice } from '../lib/steps.ts'
import type { ObservedMember } from './liveness.ts'
import type { ClusterState } from './state.ts'

type HostSpecs = Pick<ClusterState, 'hostSpecs'>

export const REMOVED_HOST_MESSAGE = formatAdvice({
  text: 'this host was removed from its cluster and runs no services',
  steps: [
    {
      text: 'to add it again, run on a host of the cluster',
      command: 'serfnode host add ADDRESS',
      is_local: true,
    },
    {
      text: 'or start a node with the token, after running here',
      command: 'serfnode leave',
      is_local: true,
    },
  ],
})

export const isRemovedHost = ({ hostSpecs }: HostSpecs, id: string): boolean =>
  hostSpecs.get(id)?.removed !== undefined

export const isRemovedMember = (
  state: HostSpecs,
  { id, host }: Pick<ObservedMember, 'id' | 'host'>,
): boolean =>
  host === undefined
    ? [...state.hostSpecs.values()].some(({ removed }) => removed?.member === id)
    : isRemovedHost(state, host)

/** What a removed host schedules from. Its projects stay known, so their replicas are removed. */
export const withoutCluster = ({ projects, hostSpecs }: ClusterState): ClusterState => ({
  projects,
  hostSpecs,
  services: new Map(),
  hosts: new Map(),
  moves: new Map(),
  notices: new Map(),
  runLogs: new Map(),
  volumes: new Map(),
  custody: {
    handovers: [],
    done: new Set(),
    hosts: new Map(),
    protections: new Map(),
    conversions: new Map(),
  },
  schedules: new Map(),
  autoscalers: new Map(),
  histories: new Map(),
})

/** Derived from the removed id, so that a node without a volume gets the same one at each start. */
export const successorId = (id: string): string => stableHash(id).slice(0, 12)
