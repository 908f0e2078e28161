import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCatalog, type MemberStatus } from '../../../src/cluster/catalog/catalog.ts'
import { watchDuplicateNames } from '../../../src/cluster/diagnostics/duplicate-names.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const member = (id: string, addr: string, status: MemberStatus = 'alive') => ({
  name: id,
  addr,
  port: 7946,
  status,
  tags: { name: id.slice(0, id.indexOf('.')) },
})
const own = member('web.aaaaaa', '10.0.0.1')

/** Runs it beside the members of each step; `told` is what stands in the status. */
const noticing = (graceMs: number) => {
  const catalog = createCatalog({ self: own.name })
  catalog.apply([own])
  const told: (string | undefined)[] = []
  const ended = new AbortController()
  const log = recordingLogger()
  const done = watchDuplicateNames({
    self: own.name,
    catalog,
    onProblem: (problem) => told.push(problem),
    log,
    signal: ended.signal,
    graceMs,
  })
  return {
    catalog,
    told,
    log,
    [Symbol.asyncDispose]: async () => {
      ended.abort()
      await done
    },
  }
}

test('another node of the same name is said, once, and when it is gone', async () => {
  await using notice = noticing(30)
  const { catalog, told, log } = notice
  const db = member('db.bbbbbb', '10.0.0.3')
  catalog.apply([own, db, member('web.cccccc', '10.0.0.2')])
  await eventually(() => assert.equal(told.length, 1))
  assert.match(
    told[0] ?? '',
    /^web\.cccccc \(10\.0\.0\.2:7946\) has the same name as this node, web.*NODE_NAME/,
  )
  catalog.apply([own, member('web.cccccc', '10.0.0.2')])
  catalog.apply([own, db, member('web.cccccc', '10.0.0.2', 'failed')])
  await eventually(() => assert.equal(told.length, 2))
  assert.equal(told[1], undefined)
  assert.deepEqual(
    log.lines.map(({ level }) => level),
    ['warn', 'info'],
  )
})

test('a name that differs in upper and lower case only is the same one', async () => {
  await using notice = noticing(0)
  notice.catalog.apply([own, member('Web.dddddd', '10.0.0.4')])
  await eventually(() => assert.equal(notice.told.length, 1))
  assert.match(
    notice.told[0] ?? '',
    /^Web\.dddddd .* has the same name except for case as this node, web:/,
  )
})

test('a node that replaces a killed one, here or elsewhere, has no twin', async () => {
  await using notice = noticing(150)
  const { catalog, told } = notice
  const before = member('web.bbbbbb', '10.0.0.1')
  const elsewhere = (status: MemberStatus) => member('web.cccccc', '10.0.0.2', status)
  catalog.apply([own, before, elsewhere('alive')])
  await pause(50)
  catalog.apply([own, before, elsewhere('failed')])
  await pause(200)
  assert.deepEqual(told, [])
})
