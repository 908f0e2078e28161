import { readFileIfExists, saveJson } from '../../lib/files.ts'
import type { FinalState, FinalStates } from './restart-policy.ts'

const STATES: readonly string[] = ['done', 'failed', 'stopped'] satisfies FinalState[]

/** What `saveEnds` wrote; what cannot be read counts as nothing, and such children start again. */
export const readFinalStates = async (path: string): Promise<FinalStates> => {
  try {
    const found = Object.entries(JSON.parse((await readFileIfExists(path)) ?? '{}'))
    return new Map(
      found.flatMap(([id, one]) => {
        const { state, finishedAt } = one as { state: FinalState; finishedAt: number }
        return STATES.includes(state) && Number.isFinite(finishedAt)
          ? [[id, { state, finishedAt }] as const]
          : []
      }),
    )
  } catch {
    return new Map()
  }
}

export const saveFinalStates = (path: string, ends: FinalStates): Promise<void> =>
  saveJson(path, Object.fromEntries(ends))
