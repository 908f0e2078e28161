// A host notices a partition only after seconds, and meanwhile could begin a run that the majority
// makes up later. So with `on_cut: majority` each host agrees to at most one host for a run.
import * as v from 'valibot'
import type { Table } from '../../cluster/store/table.ts'
import { getRecord, plainCodec, putRecord } from '../../scheduler/codec.ts'
import type { ClusterView } from '../../scheduler/view.ts'

/** `schedule-vote/PROJECT/SERVICE/HOST`: written only by that host. */
const voteCodec = plainCodec('schedule-vote/', v.object({ run: v.string(), host: v.string() }))

/** Casts this host's vote if one is awaited, and returns whether the run has enough. */
export const voteOnRun = (table: Table, view: ClusterView, serviceKey: string): boolean => {
  const run = view.state.schedules.get(serviceKey)?.run
  if (!run?.awaitsVotes) return false
  const readVote = (voter: string) => getRecord(table, voteCodec, `${serviceKey}/${voter}`)
  if (readVote(view.self)?.run !== run.id)
    putRecord(table, voteCodec, `${serviceKey}/${view.self}`, { run: run.id, host: run.host })
  const votes = [...view.liveness]
    .filter(([, state]) => state !== 'left')
    .map(([id]) => readVote(id))
  const inFavor = votes.filter((vote) => vote?.run === run.id && vote.host === run.host)
  // Half are enough, because the scheduler gives the job another host only with more than half.
  return 2 * inFavor.length >= votes.length
}
