import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createBlockedUdpDetector } from '../../../src/cluster/diagnostics/blocked-udp.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'
import { eventually } from '../../support/eventually.ts'

const line = (id: string) =>
  parseLogLine(
    `2026/01/01 00:00:00 [WARN] memberlist: Was able to connect to ${id} over TCP but UDP probes failed, network may be misconfigured`,
  )

test('blocked UDP is reported at the third failed probe, and resolved when Serf goes quiet', async () => {
  const catalog = createCatalog({ self: 'a' })
  const tags = { name: 'db-1' }
  catalog.apply([{ name: 'db-1.bbbbbb', addr: '10.0.0.6', port: 7946, status: 'alive', tags }])
  const reports: [string, string | undefined][] = []
  const detector = createBlockedUdpDetector({
    members: () => catalog.snapshot().members,
    onProblem: (id, problem) => reports.push([id, problem]),
    blameOverload: async () => undefined,
    quietMs: 30,
  })
  for (const unrelated of [
    parseLogLine('memberlist: Suspect db-1.bbbbbb has failed'),
    line('nobody.cccccc'),
    line('a b'),
  ]) {
    detector.onSerfLine(unrelated)
  }
  assert.deepEqual(reports, [])
  const failProbes = async (count: number) => {
    for (let index = 0; index < count; index++) detector.onSerfLine(line('db-1.bbbbbb'))
    await Promise.resolve()
  }
  await failProbes(2)
  assert.deepEqual(reports, [])
  await failProbes(3)
  assert.equal(reports.length, 1)
  assert.match(reports[0]?.[1] ?? '', /^UDP is blocked .* db-1 \(10\.0\.0\.6:7946\).*UDP port 7946/)
  await eventually(() => assert.deepEqual(reports[1], ['db-1.bbbbbb', undefined]))
  await failProbes(3)
  assert.equal(reports.length, 3)
})

for (const [others, seconds] of [
  [2, 20],
  [50, 153],
] as const) {
  test(`with ${others} other members, it is resolved after ${seconds} s of silence`, async (context) => {
    context.mock.timers.enable({ apis: ['setTimeout'] })
    const catalog = createCatalog({ self: 'a' })
    catalog.apply(
      Array.from({ length: others + 1 }, (_, index) => {
        const tags = { name: `db-${index}` }
        const addr = `10.0.0.${index + 1}`
        return { name: `db-${index}.bbbbbb`, addr, port: 7946, status: 'alive' as const, tags }
      }),
    )
    const reports: (string | undefined)[] = []
    const detector = createBlockedUdpDetector({
      members: () => catalog.snapshot().members,
      onProblem: (_, problem) => reports.push(problem),
      blameOverload: async () => undefined,
    })
    for (let index = 0; index < 3; index++) detector.onSerfLine(line('db-1.bbbbbb'))
    await nextTurn()
    assert.equal(reports.length, 1)
    context.mock.timers.tick(seconds * 1000 - 1)
    assert.equal(reports.length, 1)
    context.mock.timers.tick(1)
    assert.deepEqual(reports[1], undefined)
    assert.equal(reports.length, 2)
  })
}

test('between two members, lost packets are not reported, and a block is', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] })
  const catalog = createCatalog({ self: 'db-0.bbbbbb' })
  catalog.apply(
    [0, 1].map((index) => {
      const [name, addr] = [`db-${index}.bbbbbb`, `10.0.0.${index + 1}`]
      return { name, addr, port: 7946, status: 'alive' as const, tags: { name: `db-${index}` } }
    }),
  )
  const reports: boolean[] = []
  const detector = createBlockedUdpDetector({
    members: () => catalog.snapshot().members,
    onProblem: (_, problem) => reports.push(problem !== undefined),
    blameOverload: async () => undefined,
  })
  const failProbes = async (count: number, everyMs: number) => {
    for (let index = 0; index < count; index++) {
      detector.onSerfLine(line('db-1.bbbbbb'))
      await nextTurn()
      context.mock.timers.tick(everyMs)
    }
  }
  await failProbes(100, 5_000)
  assert.deepEqual(reports, [])
  await failProbes(8, 1_000)
  assert.deepEqual(reports, [true])
  // Once reported, a pause of Serf does not resolve it.
  await failProbes(2, 19_000)
  assert.deepEqual(reports, [true])
  context.mock.timers.tick(1_000)
  assert.deepEqual(reports, [true, false])
})

test('the advice to open the port waits until neither host is overloaded', async () => {
  const catalog = createCatalog({ self: 'a' })
  const tags = { name: 'db-1' }
  catalog.apply([{ name: 'db-1.bbbbbb', addr: '10.0.0.6', port: 7946, status: 'alive', tags }])
  const reports: (string | undefined)[] = []
  let overloaded: string | undefined = 'h2 is overloaded, which can cause this'
  const detector = createBlockedUdpDetector({
    members: () => catalog.snapshot().members,
    onProblem: (_, problem) => reports.push(problem),
    blameOverload: async () => overloaded,
  })
  for (let index = 0; index < 3; index++) detector.onSerfLine(line('db-1.bbbbbb'))
  overloaded = undefined
  detector.onSerfLine(line('db-1.bbbbbb'))
  await nextTurn()
  assert.match(
    reports[0] ?? '',
    /^UDP is late or blocked .*; h2 is overloaded, which can cause this$/,
  )
  assert.match(reports[1] ?? '', /^UDP is blocked .*; open UDP port 7946/)
})
