import { copyName } from '../../spec/service/volume-copies.ts'
import type { ClusterState } from '../state.ts'
import { currentGeneration } from './handovers.ts'
import type { StandbySeries } from './records.ts'

export type HostedSeries = StandbySeries & { from: string }

/** The series of the current generations. A copy whose volume has been removed does not count. */
export const listCurrentSeries = (state: ClusterState): HostedSeries[] =>
  [...state.custody.hosts].flatMap(([from, { standbys }]) =>
    standbys
      .filter(
        ({ generation, volumes }) =>
          state.hosts.has(from) && generation === currentGeneration(state, volumes),
      )
      .map((series) => {
        const { data = [] } = state.hosts.get(series.to ?? '') ?? {}
        const exists = series.volumes.every(({ name }) =>
          data.includes(copyName(name, 'standby', series.id)),
        )
        return { ...series, from, copy: exists ? series.copy : undefined }
      }),
  )
