import * as v from 'valibot'
import { runOnEachChange } from '../../../lib/async.ts'
import { createNotifier } from '../../../lib/feed.ts'
import { createKeyedJobs } from '../../../lib/keyed-jobs.ts'
import { backoffMs, deadlineSignal, pause } from '../../../lib/time.ts'
import type { Catalog } from '../catalog.ts'
import type { Member } from '../member.ts'
import { DETAILS_TAG, type RoleDetails, RoleDetailsSchema } from '../role-details.ts'

type DetailsFollowerOptions = {
  catalog: Pick<Catalog, 'snapshot' | 'changes'>
  fetch(member: Member, signal: AbortSignal): Promise<unknown>
  signal: AbortSignal
}

const TIMEOUT_MS = 5_000
const RETRY = { firstMs: 200, maxMs: 30_000 }

/** Fetches the details of each member that has some, once for each digest. */
export const createDetailsFollower = ({ catalog, fetch, signal }: DetailsFollowerOptions) => {
  const { notify, changes } = createNotifier()
  let known: ReadonlyMap<string, RoleDetails> = new Map()
  /** The members of the first list that have not been asked yet. */
  let awaited: Set<string> | undefined

  const fetches = createKeyedJobs<Member>(async (member, stop) => {
    for (let failures = 0; !stop.aborted; await pause(backoffMs(failures++, RETRY), stop)) {
      // `status` already names a member whose channel does not answer.
      const answer = await fetch(member, deadlineSignal(TIMEOUT_MS, stop)).catch(() => undefined)
      awaited?.delete(member.id)
      const parsed = v.safeParse(RoleDetailsSchema, answer)
      if (!parsed.success || stop.aborted) continue
      known = new Map(known).set(member.id, parsed.output)
      return notify()
    }
  }, signal)

  const update = (): void => {
    const { version, members } = catalog.snapshot()
    if (version === 0) return
    const tagged = members.filter(({ status, tags }) => status === 'alive' && tags[DETAILS_TAG])
    const ids = new Set(tagged.map(({ id }) => id))
    awaited ??= new Set(ids)
    if ([...known.keys()].some((id) => !ids.has(id)))
      known = new Map([...known].filter(([id]) => ids.has(id)))
    fetches.sync(new Map(tagged.map((each) => [`${each.id} ${each.tags[DETAILS_TAG]}`, each])))
  }

  return {
    snapshot: () => known,
    changes,
    /** False at first, when an answer would make clients drop the routes that they have. */
    isComplete: (): boolean => awaited?.size === 0,
    run: (): Promise<void> => runOnEachChange(catalog.changes(signal), update),
  }
}
