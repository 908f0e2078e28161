// A host notices a partition only after seconds, and meanwhile could begin a run that the majority
// makes up later. So with `on_cut: majority` each host agrees to at most one host for a run.

import type { Table } from '../../cluster/store/table.ts'
import { listLoggedRuns } from '../../scheduler/jobs/scheduled-runs.ts'
import { isFenced } from '../../scheduler/liveness.ts'
import { getRecord, putRecord } from '../../scheduler/records/define-record.ts'
import { voteCodec } from '../../scheduler/records/kinds.ts'
import type { ClusterView } from '../../scheduler/view.ts'

/** Casts this host's vote if one is awaited, and returns whether the run has enough. */
export const voteOnRun = (table: Table, view: ClusterView, serviceKey: string): boolean => {
  const run = view.state.schedules.get(serviceKey)?.run
  if (!run?.awaitsVotes) return false
  const readVote = (voter: string) => getRecord(table, voteCodec, `${serviceKey}/${voter}`)
  const isInFavor = (voter: string): boolean => {
    const vote = readVote(voter)
    return vote?.run === run.id && vote.host === run.host
  }
  const logged = listLoggedRuns(view.state, serviceKey)
  const last = readVote(view.self)
  // This host may have come from another side, where its last vote has just let a run begin.
  const isCommitted =
    last !== undefined &&
    ![view.self, run.host].includes(last.host) &&
    !isInFavor(last.host) &&
    !isFenced(view.liveness.get(last.host) ?? 'left') &&
    !logged.some(({ id, state }) => id === last.run && state !== 'running')
  if (last?.run !== run.id && !isCommitted)
    putRecord(table, voteCodec, `${serviceKey}/${view.self}`, { run: run.id, host: run.host })
  const voters = [...view.liveness].flatMap(([id, state]) => (state === 'left' ? [] : id))
  const margin = 2 * voters.filter(isInFavor).length - voters.length
  // Of two equal halves only one may win: that with the host of the previous run.
  return margin > 0 || (margin === 0 && logged[0]?.host === run.host)
}
