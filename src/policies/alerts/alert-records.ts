// What the hosts tell each other about the messages that they have sent.
import * as v from 'valibot'
import type { Table } from '../../cluster/store/table.ts'
import { IntegerSchema, partlyChecked, UnixTimeSchema } from '../../lib/json-schemas.ts'
import { getRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import { plainCodec } from '../../scheduler/records/kinds.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'

const AlertRecordSchema = v.object({
  status: v.picklist(['firing', 'resolved']),
  /** As it was sent last, without its symptoms. */
  problem: partlyChecked<ClusterProblem>(
    v.object({
      id: v.string(),
      kind: v.string(),
      severity: v.string(),
      summary: v.string(),
      title: v.string(),
      symptoms: v.strictTuple([]),
    }),
  ),
  openedAt: UnixTimeSchema,
  sentAt: UnixTimeSchema,
  /** How often in a row it has come back soon after it was resolved. */
  relapses: IntegerSchema,
})

/** `alert/RECEIVER/PROBLEM`: the last message that the receiver has accepted. */
export type AlertRecord = v.InferOutput<typeof AlertRecordSchema>

const alertCodec = plainCodec('alert/', AlertRecordSchema)

/** `alert-error/RECEIVER`: why the last attempt of any host has failed. */
const errorCodec = plainCodec('alert-error/', v.object({ error: v.string() }))

/** By problem id. */
export const readAlertRecords = (table: Table, receiverId: string): Map<string, AlertRecord> =>
  new Map(
    table.records().flatMap(({ key, value }) => {
      const record = key.startsWith(alertCodec.key(`${receiverId}/`)) && alertCodec.decode(value)
      return record ? [[record.problem.id, record]] : []
    }),
  )

export const recordSent = (table: Table, receiverId: string, message: AlertRecord): void =>
  updateRecord(table, alertCodec, `${receiverId}/${message.problem.id}`, {
    ...message,
    problem: { ...message.problem, symptoms: [] },
  })

export const readReceiverError = (table: Table, receiverId: string): string | undefined =>
  getRecord(table, errorCodec, receiverId)?.error

export const recordReceiverError = (
  table: Table,
  receiverId: string,
  error: string | undefined,
): void => updateRecord(table, errorCodec, receiverId, error === undefined ? undefined : { error })
