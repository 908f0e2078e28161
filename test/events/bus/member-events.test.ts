import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import type { Member } from '../../../src/cluster/catalog/member.ts'
import { createEventHistory } from '../../../src/events/bus/history.ts'
import { diffMembers, emitMemberEvents } from '../../../src/events/bus/member-events.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { member } from './member.ts'

const byId = (...members: Member[]) => new Map(members.map((entry) => [entry.id, entry]))
const summarize = (events: ReturnType<typeof diffMembers>) =>
  events.map(({ type, members }) => `${type} ${members.map(({ name }) => name).join(' ')}`)

describe('member events', () => {
  test("use Serf's event types, and group the members of one moment", () => {
    const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((name) => member(name)) as [
      Member,
      Member,
      Member,
      Member,
    ]
    assert.deepEqual(summarize(diffMembers(byId(), [a, b])), ['member-join a b'])
    const next = [
      { ...a, tags: { ...a.tags, x: '1' } },
      { ...b, status: 'failed' as const },
      { ...c, status: 'left' as const },
      member('e'),
    ]
    assert.deepEqual(summarize(diffMembers(byId(a, b, c, d), next)), [
      'member-join e',
      'member-update a',
      'member-leave c',
      'member-failed b',
      'member-reap d',
    ])
  })

  test('are not emitted when only the object identity changes', () => {
    const before = member('a')
    const after = structuredClone(before)
    assert.deepEqual(diffMembers(byId(before), [after]), [])
  })

  test('are computed against the last report from before an agent restart', async () => {
    const listed = (name: string, status: ListedMember['status'] = 'alive'): ListedMember => ({
      name: `${name}.000001`,
      addr: '10.0.0.1',
      port: 7946,
      status,
      tags: { name, role: 'web', timestamp: '1.000' },
    })
    const run = async (history: ReturnType<typeof createEventHistory>, lists: ListedMember[][]) => {
      const catalog = createCatalog({ self: 'a.000001' })
      const stop = new AbortController()
      const published: string[] = []
      const done = emitMemberEvents({
        catalog,
        reportedMembers: history.reportedMembers,
        publish: (event) => {
          published.push(`${event.type} ${event.members.map(({ name }) => name).join(' ')}`)
          history.add(event)
        },
        signal: stop.signal,
      })
      for (const list of lists) {
        catalog.apply(list)
        await eventually(() => assert.equal(history.reportedMembers().size, list.length))
      }
      stop.abort()
      await done
      return published
    }
    const history = createEventHistory({ log: recordingLogger() })
    assert.deepEqual(await run(history, [[listed('a')], [listed('a'), listed('b'), listed('c')]]), [
      'member-join a',
      'member-join b c',
    ])
    // The next agent's catalog starts empty, but known members do not join again.
    assert.deepEqual(await run(history, [[listed('a'), listed('b', 'failed'), listed('d')]]), [
      'member-join d',
      'member-failed b',
      'member-reap c',
    ])
  })
})
