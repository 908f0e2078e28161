import type { TestFile } from './declaration.ts'
import { type Durations, estimateSeconds } from './durations.ts'
import { type Shards, selectShard } from './shards.ts'

export const CI_BUDGET_MINUTES = 50

/** To install the dependencies and Docker, and to build the image, on a new machine. */
const SET_UP_MINUTES = 3

/** How long `.ci/run` takes with each of the rotating shards. */
export const estimateCiMinutes = (
  files: readonly TestFile[],
  shards: Shards,
  durations: Durations,
): number[] => {
  const minutes = (...names: string[]): number =>
    estimateSeconds(
      names.flatMap((name) => selectShard(files, shards, name)),
      durations,
    ) / 60
  return shards.rotating.map(
    (_, index) => SET_UP_MINUTES + minutes('fast') + minutes('fixed', `${index + 1}`),
  )
}
