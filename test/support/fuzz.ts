// Seeded fuzzing. Each input has its own seed, so a failure replays with FUZZ_SEED=N FUZZ_RUNS=1.
import assert from 'node:assert/strict'
import { createRandom } from './random.ts'

export type Random = ReturnType<typeof createRandom>

type FuzzOptions = {
  /** Without FUZZ_RUNS. */
  runs: number
  /** Each must occur, or the inputs miss a side of the parser. No other may. */
  outcomes: readonly string[]
}

export const fuzzRuns = (usual: number): number => Number(process.env['FUZZ_RUNS'] ?? usual)

/** Calls `check` with one generator for each input. It asserts, and names what became of the input. */
export const fuzz = async (
  { runs, outcomes }: FuzzOptions,
  check: (random: Random) => string | Promise<string>,
): Promise<void> => {
  const first = Number(process.env['FUZZ_SEED'] ?? 1)
  const count = fuzzRuns(runs)
  const seen = new Set<string>()
  for (let seed = first; seed < first + count; seed++) {
    try {
      seen.add(await check(createRandom(seed)))
    } catch (error) {
      assert.fail(`FUZZ_SEED=${seed}: ${error instanceof Error ? error.stack : error}`)
    }
  }
  if (count >= runs) assert.deepEqual([...seen].sort(), outcomes.toSorted())
}

/** `accepted`, or `refused` if `parse` throws an error with one of these codes. Other errors pass through. */
export const attempt = async (parse: () => unknown, ...codes: string[]): Promise<string> => {
  try {
    await parse()
    return 'accepted'
  } catch (error) {
    if (codes.includes((error as { code?: string }).code ?? '')) return 'refused'
    throw error
  }
}

export const PARSED_OR_REFUSED = ['accepted', 'refused']
