import { createSerialQueue } from '../../lib/async.ts'
import { readFileIfExists, saveJson } from '../../lib/files.ts'
import { ROLE_FILE } from './paths.ts'

/** The role state that survives a restart of the container or the host. */
export type SavedRole = {
  /** Set by `serfnode drain`. It persists, because the operator decides when the drain ends. */
  isDrained?: boolean
  /** The leader epoch of this node's claim. A node that has taken over since has a greater one. */
  lead?: number
}

/** An unreadable file or an invalid field counts as absent. */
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

const serialize = createSerialQueue()

export const saveRole = (
  change: { [Key in keyof SavedRole]: SavedRole[Key] | undefined },
  path = ROLE_FILE,
): Promise<void> =>
  serialize(async () => saveJson(path, { ...(await readSavedRole(path)), ...change }))
