import * as v from 'valibot'
import { createSerialQueue } from '../../lib/async.ts'
import { hasChanged, type Machine, MachineSchema } from '../../lib/machine.ts'
import { readStateFile, salvageWhole, writeStateFile } from '../../lib/state-file.ts'
import { ROLE_FILE } from './paths.ts'

/** The role state that survives a restart of the container or the host. */
export type SavedRole = {
  /** Set by `serfnode drain`. It persists, because the operator decides when the drain ends. */
  isDrained?: boolean
  /** The leader epoch of this node's claim. A node that has taken over since has a greater one. */
  lead?: number
  /** The machine on which the node runs, or ran when it made that claim. */
  machine?: Machine
}

const SavedRoleSchema = v.object({
  isDrained: v.optional(v.boolean()),
  lead: v.optional(v.pipe(v.number(), v.safeInteger(), v.minValue(1))),
  machine: v.optional(MachineSchema),
})

export const readSavedRole = async (path = ROLE_FILE): Promise<SavedRole> => {
  const { content } = await readStateFile(path, salvageWhole(SavedRoleSchema))
  const { isDrained, lead, machine } = content ?? {}
  return {
    ...(isDrained && { isDrained }),
    ...(lead !== undefined && { lead }),
    ...(machine && { machine }),
  }
}

/**
 * The role state with which a node starts on `machine`. A claim made on another machine ranks just
 * below itself, so a clone yields to its original, while a node that has only moved leads on.
 */
export const resumeRole = (saved: SavedRole, machine: Machine): SavedRole =>
  saved.lead !== undefined && hasChanged(saved.machine, machine)
    ? { ...saved, lead: Math.max(1, saved.lead - 1), machine }
    : { ...saved, machine }

const serialize = createSerialQueue()

export const saveRole = (
  change: { [Key in keyof SavedRole]: SavedRole[Key] | undefined },
  path = ROLE_FILE,
): Promise<void> =>
  serialize(async () => writeStateFile(path, { ...(await readSavedRole(path)), ...change }))
