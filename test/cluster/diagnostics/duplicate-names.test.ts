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
const local = member('web.aaaaaa', '10.0.0.1')

/** Runs the watcher on a catalog that the test fills, and collects what it reports. */
const startWatcher = (graceMs: number) => {
  const catalog = createCatalog({ self: local.name })
  catalog.apply([local])
  const reports: (string | undefined)[] = []
  const ended = new AbortController()
  const log = recordingLogger()
  const done = watchDuplicateNames({
    self: local.name,
    catalog,
    onProblem: (problem) => reports.push(problem),
    log,
    signal: ended.signal,
    graceMs,
  })
  return {
    catalog,
    reports,
    log,
    [Symbol.asyncDispose]: async () => {
      ended.abort()
      await done
    },
  }
}

test('a duplicate name is reported once, and again when it is resolved', async () => {
  await using watcher = startWatcher(30)
  const { catalog, reports, log } = watcher
  const db = member('db.bbbbbb', '10.0.0.3')
  catalog.apply([local, db, member('web.cccccc', '10.0.0.2')])
  await eventually(() => assert.equal(reports.length, 1))
  assert.match(
    reports[0] ?? '',
    /^web\.cccccc \(10\.0\.0\.2:7946\) has the same name as this node, web.*NODE_NAME/,
  )
  catalog.apply([local, member('web.cccccc', '10.0.0.2')])
  catalog.apply([local, db, member('web.cccccc', '10.0.0.2', 'failed')])
  await eventually(() => assert.equal(reports.length, 2))
  assert.equal(reports[1], undefined)
  assert.deepEqual(
    log.lines.map(({ level }) => level),
    ['warn', 'info'],
  )
})

test('names that differ only in case are duplicates', async () => {
  await using watcher = startWatcher(0)
  watcher.catalog.apply([local, member('Web.dddddd', '10.0.0.4')])
  await eventually(() => assert.equal(watcher.reports.length, 1))
  assert.match(
    watcher.reports[0] ?? '',
    /^Web\.dddddd .* has the same name except for case as this node, web:/,
  )
})

test('the killed predecessor of a node, at its address or another, is not a duplicate', async () => {
  await using watcher = startWatcher(150)
  const { catalog, reports } = watcher
  const before = member('web.bbbbbb', '10.0.0.1')
  const elsewhere = (status: MemberStatus) => member('web.cccccc', '10.0.0.2', status)
  catalog.apply([local, before, elsewhere('alive')])
  await pause(50)
  catalog.apply([local, before, elsewhere('failed')])
  await pause(200)
  assert.deepEqual(reports, [])
})
