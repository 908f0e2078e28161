import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createChangedMembers,
  toNamesPattern,
} from '../../../src/cluster/membership/changed-members.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'

const namesAfter = (...lines: string[]) => {
  const changed = createChangedMembers()
  for (const line of lines) changed.line(parseLogLine(line))
  return changed.take()
}

describe('the changed members', () => {
  test('are collected once each, from lines with or without an address', () => {
    const join = '2026/01/01 00:00:00 [INFO] serf: EventMemberJoin: web-1.3fa9c1 10.0.0.1'
    const update = '2026/01/01 00:00:00 [INFO] serf: EventMemberUpdate: db.000001\n'
    const leave = '[INFO] serf: EventMemberLeave: far.00000a fd00::1'
    assert.deepEqual(namesAfter(join, join, update, leave), [
      'web-1.3fa9c1',
      'db.000001',
      'far.00000a',
    ])
  })

  test('are empty after an unrelated line', () => {
    assert.deepEqual(namesAfter('[INFO] agent.ipc: Accepted client: 127.0.0.1:5'), [])
  })

  test('require the full list if a name is unusual or there are many', () => {
    const line = (name: string) => `[INFO] serf: EventMemberFailed: ${name} 10.0.0.1`
    for (const name of ['a b c', 'a|b', '.*$', '', 'x'.repeat(129)]) {
      assert.equal(namesAfter(line(name)), undefined, name)
    }
    assert.equal(
      namesAfter(...Array.from({ length: 17 }, (_, index) => line(`n${index}`))),
      undefined,
    )
    const changed = createChangedMembers()
    changed.members([{ name: 'web\n' }])
    assert.equal(changed.take(), undefined)
    changed.members([])
    assert.equal(changed.take(), undefined)
  })

  test('are cleared when they are taken', () => {
    const changed = createChangedMembers()
    changed.members([{ name: 'web.000001' }])
    assert.deepEqual(changed.take(), ['web.000001'])
    assert.deepEqual(changed.take(), [])
  })

  test('give a pattern that matches exactly their names', () => {
    const pattern = new RegExp(`^(?:${toNamesPattern(['a.1', 'b-2'])})$`)
    assert.deepEqual(
      ['a.1', 'b-2', 'ax1', 'a.12', 'b'].filter((name) => pattern.test(name)),
      ['a.1', 'b-2'],
    )
  })
})
