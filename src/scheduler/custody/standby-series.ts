import { copyName } from '../../spec/service/volume-copies.ts'
import type { ClusterState } from '../state.ts'
import { currentGeneration } from './handovers.ts'
import type { StandbySeries } from './records.ts'

export type HostedSeries = StandbySeries & { from: string }

export const hasCopyVolumes = (
  { hosts }: ClusterState,
  { id, to = '', volumes }: StandbySeries,
): boolean =>
  volumes.every(({ name }) => hosts.get(to)?.data.includes(copyName(name, 'standby', id)))

/** The series of the current generations. A copy whose volume has been removed does not count. */
export const listCurrentSeries = (state: ClusterState): HostedSeries[] =>
  [...state.custody.hosts].flatMap(([from, { standbys }]) =>
    standbys
      .filter(
        ({ generation, volumes }) =>
          state.hosts.has(from) && generation === currentGeneration(state, volumes),
      )
      .map((series) => ({
        ...series,
        from,
        copy: hasCopyVolumes(state, series) ? series.copy : undefined,
      })),
  )
