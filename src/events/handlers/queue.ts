import type { NodeEvent } from '../bus/types.ts'
import type { HandlerJob } from './types.ts'

const MAX_QUEUED_JOBS = 1_000
/** The total of members in queued events, so that merging is bounded too. */
const MAX_QUEUED_MEMBERS = 10_000

/**
 * The queue of one handler. Consecutive member events of one type are merged, as in Serf, and the
 * latest data of a member wins.
 */
export const createJobQueue = ({
  limit = MAX_QUEUED_JOBS,
  membersLimit = MAX_QUEUED_MEMBERS,
} = {}) => {
  let jobs: HandlerJob[] = []
  let members = 0

  return {
    get size(): number {
      return jobs.length
    },
    /** Returns false if the queue is full, in which case this handler misses the event. */
    push: (job: HandlerJob): boolean => {
      const last = jobs.at(-1)
      const merged = last && merge(last, job)
      const addedMembers = memberCount(merged ?? job) - (merged ? memberCount(last) : 0)
      // An event with more members than the limit must at least fit into an empty queue.
      const fits = addedMembers <= 0 || jobs.length === 0 || members + addedMembers <= membersLimit
      if (!fits || (!merged && jobs.length >= limit)) return false
      if (merged) jobs[jobs.length - 1] = merged
      else jobs.push(job)
      members += addedMembers
      return true
    },
    shift: (): HandlerJob | undefined => {
      const job = jobs.shift()
      if (job) members -= memberCount(job)
      return job
    },
    /** Removes and returns all jobs. */
    clear: (): HandlerJob[] => {
      const removed = jobs
      jobs = []
      members = 0
      return removed
    },
  }
}

const memberCount = ({ event }: HandlerJob): number =>
  'members' in event ? event.members.length : 0

const merge = (earlier: HandlerJob, later: HandlerJob): HandlerJob | undefined => {
  // A few flapping members can produce many event ids while a handler hangs.
  if (earlier.ids.length >= MAX_QUEUED_JOBS) return undefined
  const [a, b] = [earlier.event, later.event]
  if (!('members' in a) || !('members' in b) || a.type !== b.type) return undefined
  const members = new Map([...a.members, ...b.members].map((member) => [member.id, member]))
  const event: NodeEvent = { ...b, members: [...members.values()] }
  return { event, ids: [...earlier.ids, ...later.ids] }
}
