import { COPY_COUNT } from '../../spec/service/replicated-volumes.ts'
import type { PlacementView } from '../placement-view.ts'

export const describeWholeCopies = (whole: number): string =>
  `${whole} of ${COPY_COUNT} copies whole`

/** `progress` says what each copy does that runs and is not whole. */
export type CopiesState = { volume: string; whole_copies: number; progress: string[] }

export const listCopiesStates = ({ replicas }: Pick<PlacementView, 'replicas'>): CopiesState[] =>
  [...new Set(replicas.flatMap(({ copy_of }) => copy_of ?? []))].sort().map((volume) => {
    const copies = replicas.filter(({ copy_of }) => copy_of === volume)
    return {
      volume,
      whole_copies: copies.filter(({ ready }) => ready).length,
      progress: copies.flatMap(({ ready, number, status }) =>
        !ready && status?.health?.output ? `copy ${number} ${status.health.output}` : [],
      ),
    }
  })

export const describeCopiesState = ({ volume, whole_copies, progress }: CopiesState): string =>
  [`${volume} has ${describeWholeCopies(whole_copies)}`, ...progress].join('; ')
