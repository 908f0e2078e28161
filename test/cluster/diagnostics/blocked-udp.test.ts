import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createBlockedUdpDetector } from '../../../src/cluster/diagnostics/blocked-udp.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'
import { eventually } from '../../support/eventually.ts'

const line = (id: string) =>
  parseLogLine(
    `2026/01/01 00:00:00 [WARN] memberlist: Was able to connect to ${id} over TCP but UDP probes failed, network may be misconfigured`,
  )

test('the fallback of Serf to TCP is said at its third time, and its end when Serf is quiet about it', async () => {
  const catalog = createCatalog({ self: 'a' })
  const tags = { name: 'db-1' }
  catalog.apply([{ name: 'db-1.bbbbbb', addr: '10.0.0.6', port: 7946, status: 'alive', tags }])
  const told: [string, string | undefined][] = []
  const notice = createBlockedUdpDetector({
    members: () => catalog.snapshot().members,
    onProblem: (id, problem) => told.push([id, problem]),
    quietMs: 30,
  })
  for (const one of [
    parseLogLine('memberlist: Suspect db-1.bbbbbb has failed'),
    line('nobody.cccccc'),
    line('a b'),
  ]) {
    notice.line(one)
  }
  assert.deepEqual(told, [])
  const times = (count: number) => {
    for (let at = 0; at < count; at++) notice.line(line('db-1.bbbbbb'))
  }
  times(2)
  assert.deepEqual(told, [])
  times(3)
  assert.equal(told.length, 1)
  assert.match(told[0]?.[1] ?? '', /^UDP is blocked .* db-1 \(10\.0\.0\.6:7946\).*UDP port 7946/)
  await eventually(() => assert.deepEqual(told[1], ['db-1.bbbbbb', undefined]))
  times(3)
  assert.equal(told.length, 3)
})

for (const [others, seconds] of [
  [2, 20],
  [50, 153],
] as const) {
  test(`with ${others} others it is over when Serf has said nothing for ${seconds} s`, (context) => {
    context.mock.timers.enable({ apis: ['setTimeout'] })
    const catalog = createCatalog({ self: 'a' })
    catalog.apply(
      Array.from({ length: others + 1 }, (_, at) => {
        const tags = { name: `db-${at}` }
        const addr = `10.0.0.${at + 1}`
        return { name: `db-${at}.bbbbbb`, addr, port: 7946, status: 'alive' as const, tags }
      }),
    )
    const told: (string | undefined)[] = []
    const notice = createBlockedUdpDetector({
      members: () => catalog.snapshot().members,
      onProblem: (_, problem) => told.push(problem),
    })
    for (let at = 0; at < 3; at++) notice.line(line('db-1.bbbbbb'))
    assert.equal(told.length, 1)
    context.mock.timers.tick(seconds * 1000 - 1)
    assert.equal(told.length, 1)
    context.mock.timers.tick(1)
    assert.deepEqual(told[1], undefined)
    assert.equal(told.length, 2)
  })
}
