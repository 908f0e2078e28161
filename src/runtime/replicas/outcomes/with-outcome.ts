import type { ObservedReplica } from '../observed-replicas.ts'
import type { Outcome } from './outcome.ts'

/** Lets the outcome describe the replica, whose container may be gone. */
export const withOutcome = (
  observed: ObservedReplica,
  outcome: Outcome | undefined,
): ObservedReplica => {
  if (!outcome) return observed
  const { state, since, reason, exitCode } = outcome
  const { failure: _, hostFault: _fault, ...rest } = observed
  const known = { version: outcome.version, hasRun: exitCode !== undefined }
  if (outcome.isResuming) {
    // The scheduler applies `depends_on` to a replica that has not run.
    const hasRun = known.hasRun && !outcome.awaitsDependencies
    const awaits = outcome.awaitsDependencies && { awaitsDependencies: true }
    return { ...observed, ...known, ...awaits, hasRun, isReady: false }
  }
  // The replica is getting a new container.
  if (observed.status.state !== state) return observed
  const { exit_code: _code, ...status } = observed.status
  return {
    ...rest,
    ...known,
    isReady: state === 'done',
    ...(state === 'failed' && { failure: reason }),
    status: {
      ...status,
      since: new Date(since).toISOString(),
      last_reason: reason,
      reason_code: state === 'stopped' ? 'other' : 'exit',
      ...(exitCode !== undefined && { exit_code: exitCode }),
      ...(!observed.container && { no_container: true }),
      ...(outcome.isRemoved && { removed: true }),
    },
  }
}
