import { createSerialQueue } from '../../lib/async.ts'
import { readFileIfExists, saveJson } from '../../lib/files.ts'
import { ROLE_FILE } from './paths.ts'

/** What of a node's place in its role outlives a restart of its container, and of the host. */
export type SavedRole = {
  /** It was taken out of use by `serfnode drain`: whoever works on the host decides when that ends. */
  isDrained?: boolean
  /** The epoch with which it claims to lead its role. Whoever has claimed that meanwhile has a newer one. */
  lead?: number
}

/** What cannot be read counts as nothing. */
export const readSavedRole = async (path = ROLE_FILE): Promise<SavedRole> => {
  try {
    const { isDrained, lead } = JSON.parse((await readFileIfExists(path)) ?? '{}')
    return {
      ...(isDrained === true && { isDrained }),
      ...(Number.isSafeInteger(lead) && lead > 0 && { lead }),
    }
  } catch {
    return {}
  }
}

const turn = createSerialQueue()

export const saveRole = (
  change: { [Key in keyof SavedRole]: SavedRole[Key] | undefined },
  path = ROLE_FILE,
): Promise<void> => turn(async () => saveJson(path, { ...(await readSavedRole(path)), ...change }))
