// What is known about one replica's part of a job's run, from the run log of its host.

import type { Advice } from '../../lib/steps.ts'
import { shellQuote } from '../../lib/strings.ts'
import { isDown, type LivenessMap } from '../liveness.ts'
import { type ClusterState, type RunBinding, type RunRecord, runLogKey } from '../state.ts'

/**
 * - `pending`: it has a host, and has not begun.
 * - `unplaced`: no host could take it when `serfnode up` ran, so it never begins.
 * - `unknown`: its host became unreachable before it reported an outcome.
 */
export type RunState = RunRecord['state'] | 'pending' | 'unplaced' | 'unknown'

export type RunStatus = RunBinding & {
  id: string
  state: RunState
  /** Present once it has begun. */
  record?: RunRecord | undefined
}

export const findRunStatus = (
  replicaKey: string,
  run: RunBinding & { id: string },
  { state, liveness }: { state: ClusterState; liveness: LivenessMap },
): RunStatus => {
  const { host } = run
  if (host === undefined) return { ...run, state: 'unplaced' }
  const record = findRunRecord(state, replicaKey, host, run.id)
  const isLost = !state.hosts.has(host) || isDown(liveness.get(host))
  const known = record?.state ?? 'pending'
  return { ...run, record, state: isLost && isInProgress(known) ? 'unknown' : known }
}

export const findRunRecord = (
  { runLogs }: ClusterState,
  replicaKey: string,
  host: string,
  runId: string,
): RunRecord | undefined =>
  runLogs.get(runLogKey(replicaKey, host))?.runs.find(({ id }) => id === runId)

export const isInProgress = (state: RunState): boolean => state === 'pending' || state === 'running'

/** The run has ended without success. */
export const hasFailed = (state: RunState | undefined): boolean =>
  state === 'failed' || state === 'interrupted'

/** Why nothing more is to be expected of a run that has no outcome. */
export const explainStalledRun = (run: RunStatus, { hosts }: ClusterState): Advice | undefined => {
  if (run.state === 'unplaced')
    return { text: `was not run, and needs another up: ${run.reason}`, steps: run.steps }
  if (run.state !== 'unknown') return undefined
  const name = hosts.get(run.host ?? '')?.name
  if (name === undefined)
    return { text: 'outcome unknown: its host was removed; only another up runs it again' }
  return {
    text: `outcome unknown: ${name} is unreachable, and may still run it`,
    steps: [
      {
        text: `wait for ${name}, or if it is gone for good`,
        command: `serfnode host rm ${shellQuote(name)}`,
      },
    ],
  }
}
