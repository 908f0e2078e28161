import type { Table } from '../../cluster/store/table.ts'
import { readRecords } from '../records/define-record.ts'
import { retiredKeyCodec } from '../records/kinds.ts'
import { LETS_ENCRYPT } from './certificates.ts'
import { readIngressSettings } from './settings.ts'

type Records = Pick<Table, 'get' | 'records'>

/** `id` is the name of its record. `isInUse`: the cluster still orders at its directory. */
export type RetiredKey = { id: string; key: string; directory: string; isInUse: boolean }

export const listRetiredKeys = (table: Records): RetiredKey[] =>
  [...readRecords(table.records(), retiredKeyCodec)].map(([id, { key, directory }]) => {
    const isInUse = directory === (readIngressSettings(table).acmeDirectory ?? LETS_ENCRYPT)
    return { id, key, directory, isInUse }
  })

/** An order would now open a second account, since the authority does not know the new key yet. */
export const isChangingAccountKey = (table: Records): boolean =>
  listRetiredKeys(table).some(({ isInUse }) => isInUse)
