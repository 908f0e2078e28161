/** What the diagnosis reads of a status. A node of another release may report any state. */
export type ReportedTask = {
  state: string
  health?: { status: string } | undefined
  crash_loop?: object | undefined
  unconfirmed?: boolean | undefined
}

export const CRASH_LOOP = 'crash-loop'
export const UNKNOWN = 'unknown'

/** In `waiting_for` of a job, until its host has saved that it runs. */
export const ITS_RECORD = 'its run to be recorded'

/**
 * One word for the state of a child or replica. One that runs but gets no connections is `starting`
 * or `unhealthy`, and one that keeps crashing is in a crash loop also while it runs.
 */
export const taskState = ({ state, health, crash_loop, unconfirmed }: ReportedTask): string => {
  if (unconfirmed) return UNKNOWN
  if (crash_loop) return CRASH_LOOP
  return state === 'running' && health && health.status !== 'healthy' ? health.status : state
}
