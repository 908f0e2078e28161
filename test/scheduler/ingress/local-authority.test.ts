import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createTable } from '../../../src/cluster/store/table.ts'
import {
  isFromRoot,
  issueLocalCertificate,
  listLocalAuthorities,
  readLocalRoot,
} from '../../../src/scheduler/ingress/local-authority.ts'

const FIRST = { id: 'first', wasReplaced: false }
const tableAt = (by: string, nowMs: number) =>
  createTable({ by, incarnation: by, now: () => nowMs })

describe('the local authority', () => {
  test('is created for the first certificate, and signs the next', () => {
    const table = tableAt('h1', 1e12)
    assert.equal(readLocalRoot(table), undefined)
    const issued = ['a.test', 'b.test'].map((name) => issueLocalCertificate(table, name, FIRST))
    for (const pair of issued) assert.equal(isFromRoot(pair, readLocalRoot(table)), true)
    assert.notEqual(issued[0]?.key, issued[1]?.key)
  })

  test('is the older one on both hosts, when each has created one', () => {
    const [early, late] = [tableAt('h2', 1e12), tableAt('h1', 1e12 + 1)]
    const issued = [early, late].map((table) => issueLocalCertificate(table, 'a.test', FIRST))
    early.merge(late.all())
    late.merge(early.all())
    for (const table of [early, late])
      assert.deepEqual(
        issued.map((pair) => isFromRoot(pair, readLocalRoot(table))),
        [true, false],
      )
  })

  test('signs nothing with a key from before the secret was replaced', () => {
    const table = tableAt('h1', 1e12)
    issueLocalCertificate(table, 'a.test', FIRST)
    const oldRoot = readLocalRoot(table)
    const pair = issueLocalCertificate(table, 'a.test', { id: 'second', wasReplaced: true })
    assert.equal(isFromRoot(pair, oldRoot), false)
    assert.equal(listLocalAuthorities(table).length, 1)
  })
})
