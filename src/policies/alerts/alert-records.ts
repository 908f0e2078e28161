// What the hosts tell each other about the messages that they have sent.

import type * as v from 'valibot'
import type { Table } from '../../cluster/store/table.ts'
import type { AlertRecordSchema } from '../../scheduler/policy-records.ts'
import { getRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import { alertCodec, alertErrorCodec } from '../../scheduler/records/kinds.ts'
import { isIngressFaultId } from '../../views/diagnosis/ingress-faults.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'

export type AlertRecord = Omit<v.InferOutput<typeof AlertRecordSchema>, 'problem'> & {
  problem: ClusterProblem
}

/** By problem id. The id of a receiver is a hash, so none begins with another. */
export const readAlertRecords = (table: Table, receiverId: string): Map<string, AlertRecord> =>
  new Map(
    table.records().flatMap(({ key, value }) => {
      const record = key.startsWith(alertCodec.key(receiverId)) && alertCodec.decode(value)
      return record ? [[record.problem.id, record as AlertRecord]] : []
    }),
  )

export const recordSent = (table: Table, receiverId: string, message: AlertRecord): void => {
  // The all-clear repeats the problem, but must announce no takeover.
  const { takeovers: _, ...problem } = message.problem
  const { id } = problem
  // The suffix is part of the stored name.
  updateRecord(table, alertCodec, `${receiverId}${isIngressFaultId(id) ? '.ingress' : ''}/${id}`, {
    ...message,
    problem: { ...problem, symptoms: [] },
  })
}

export const readReceiverError = (table: Table, receiverId: string): string | undefined =>
  getRecord(table, alertErrorCodec, receiverId)?.error

export const recordReceiverError = (
  table: Table,
  receiverId: string,
  error: string | undefined,
): void =>
  updateRecord(table, alertErrorCodec, receiverId, error === undefined ? undefined : { error })
