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

/** An older host would send the all-clear for a problem that it cannot see, so it must not find the record. */
const toPrefix = (receiverId: string, isIngress: boolean): string =>
  `${receiverId}${isIngress ? '.ingress' : ''}/`

/** By problem id. */
export const readAlertRecords = (table: Table, receiverId: string): Map<string, AlertRecord> => {
  const prefixes = [false, true].map((isIngress) => alertCodec.key(toPrefix(receiverId, isIngress)))
  return new Map(
    table.records().flatMap(({ key, value }) => {
      const record = prefixes.some((prefix) => key.startsWith(prefix)) && alertCodec.decode(value)
      return record ? [[record.problem.id, record as AlertRecord]] : []
    }),
  )
}

export const recordSent = (table: Table, receiverId: string, message: AlertRecord): void => {
  const { id } = message.problem
  updateRecord(table, alertCodec, toPrefix(receiverId, isIngressFaultId(id)) + id, {
    ...message,
    problem: { ...message.problem, symptoms: [] },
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
